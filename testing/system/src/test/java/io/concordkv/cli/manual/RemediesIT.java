package io.concordkv.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.cli.backup.DatedBackups;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.local.SiteRelay;
import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.cli.shadow.RunningCommand;
import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.v1.DescribeRequest;
import io.concordkv.released.ReleasedData;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Causes the findings of `concord doctor` that have a command, follows their remedies, and waits
/// for their end. A cluster has an ordinary and a sharded keyspace besides `default`.
final class RemediesIT {
  private static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));
  private static final Path CHECKS =
      ROOT.resolve("features/inspection/src/main/java/io/concordkv/inspection");

  private static final String SHORT_RETENTION =
      "backup schedule nightly --every=3s --keep=3s --upload-every=200ms";

  /// The findings that a test must cause and see end.
  @Retention(RetentionPolicy.RUNTIME)
  @interface Ends {
    String[] value();
  }

  @TempDir Path directory;
  private final Set<String> ended = new HashSet<>();
  private final List<TestCluster> clusters = new ArrayList<>();

  @AfterEach
  void checkEndedFindings(TestInfo test) {
    clusters.forEach(TestCluster::close);
    var ends = test.getTestMethod().orElseThrow().getAnnotation(Ends.class);
    assertThat(ended).containsExactlyInAnyOrder(ends == null ? new String[0] : ends.value());
  }

  private TestCluster described(int size, String... flags) throws IOException {
    clusters.add(TestCluster.in(Files.createTempDirectory(directory, "cluster"), size, flags));
    return clusters.getLast();
  }

  private TestCluster started(int size, String... flags) throws IOException {
    return filled(described(size, flags).found());
  }

  private static TestCluster filled(TestCluster cluster) {
    cluster.ok("keyspace create plain");
    cluster.ok("keyspace create parts --shards=2 --transactions");
    write(cluster);
    return cluster;
  }

  private static void write(TestCluster cluster) {
    for (var keyspace : List.of("default", "plain", "parts")) {
      var _ =
          Eventually.until(
              () -> cluster.run("put k v --keyspace=" + keyspace), ran -> ran.exit() == 0);
    }
  }

  private static List<String> groups(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(each -> each.group(1)).toList();
  }

  /// The kinds of the findings in each method of the checks that sets a command.
  private static Set<String> kindsWithCommands() throws IOException {
    var checks = new HashSet<String>();
    try (var files = Files.walk(CHECKS)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        for (var method : Files.readString(file).split("\n  }\n", -1)) {
          if (method.contains(".setCommand(")) {
            var kinds = groups("finding\\(\\s*\"([a-z-]+)\"", method);
            assertThat(kinds).as("the literal kinds in %s", method).isNotEmpty();
            checks.addAll(kinds);
          }
        }
      }
    }
    return checks;
  }

  @Test
  void each_finding_with_a_command_has_a_case() throws IOException {
    var covered = new HashSet<String>();
    Stream.of(RemediesIT.class.getDeclaredMethods())
        .filter(method -> method.isAnnotationPresent(Ends.class))
        .flatMap(method -> Stream.of(method.getAnnotation(Ends.class).value()))
        .forEach(kind -> covered.add(kind.startsWith("uneven-") ? "uneven-" : kind));
    assertThat(kindsWithCommands()).containsExactlyInAnyOrderElementsOf(covered);
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "plain", "parts"})
  @Ends({"quota", "alarm-nospace", "alarm-corrupt"})
  void a_keyspace_accepts_writes_again(String keyspace) throws IOException {
    var cluster = started(1, "--quota-backend-bytes=400000");
    var doctor = new PrintedRemedies(cluster, ended);
    var client = cluster.client(cluster.options(0).withKeyspace(keyspace));
    Runnable fill =
        () ->
            assertThatThrownBy(
                    () -> {
                      for (int i = 0; i < 100; i++) {
                        var _ = client.kv().put("large/" + i, "x".repeat(10_000));
                      }
                    })
                .hasMessageContaining("space exceeded");
    var deletion = "del large/ --prefix --keyspace=" + keyspace;

    fill.run();
    var command = doctor.await("alarm-nospace");
    cluster.ok(deletion);
    doctor.succeed(command);
    doctor.awaitEnd("alarm-nospace");
    var _ = client.kv().put("large/again", "x".repeat(100_000));

    fill.run();
    cluster.ok("alarm disarm --keyspace=" + keyspace);
    command = doctor.await("quota");
    cluster.ok(deletion);
    doctor.succeed(command);
    doctor.awaitEnd("quota");
    doctor.succeed(command);

    var _ =
        client.maintenance().raise(AlarmMember.newBuilder().setAlarm(AlarmType.CORRUPT).build());
    doctor.follow("alarm-corrupt");
    doctor.awaitEnd("alarm-corrupt");
    write(cluster);
  }

  @Test
  @Ends("alarm-nospace")
  void the_root_of_a_keyspace_ends_its_alarm() throws IOException {
    var cluster = described(1, "--bcrypt-cost=4").withUsers().found();
    cluster.ok("keyspace create own --root-password=other --quota-bytes=100000");
    var doctor = new PrintedRemedies(cluster, ended);
    doctor.logIn(TestCluster.PASSWORD);
    var tenant = " --user=root:other --keyspace=own";
    var value = "x".repeat(60_000);
    cluster.ok("put a" + tenant, value);
    assertThat(cluster.refused("put b" + tenant, value)).contains("space exceeded");

    var command = doctor.await("alarm-nospace");
    cluster.ok("del a" + tenant);
    doctor.logIn("other");
    doctor.succeed(command);
    doctor.awaitEnd("alarm-nospace");
    cluster.ok("put b" + tenant, value);
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain", "parts"})
  @Tag("long")
  @Ends("no-compaction")
  void a_long_history_is_compacted(String keyspace) throws IOException {
    var cluster = started(1);
    var kv = cluster.client(cluster.options(0).withKeyspace(keyspace)).kv();
    try (var writers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < 100; i++) {
        writers.execute(() -> IntStream.range(0, 1001).forEach(_ -> kv.put("k", "")));
      }
    }
    var doctor = new PrintedRemedies(cluster, ended);
    doctor.follow("no-compaction");
    doctor.awaitEnd("no-compaction");
  }

  @Test
  @Ends("lagging-watches")
  void a_client_that_reads_no_events_is_found() throws IOException {
    var cluster = started(1);
    var doctor = new PrintedRemedies(cluster, ended);
    var kv = cluster.client().kv();
    IntStream.range(0, 40).forEach(_ -> kv.put("unread", "x".repeat(500_000)));
    var channel = ManagedChannelBuilder.forTarget(cluster.address(0)).usePlaintext().build();
    try {
      var call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      var watch = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("unread"));
      call.sendMessage(
          WatchRequest.newBuilder().setCreateRequest(watch.setStartRevision(1)).build());
      assertThat(doctor.follow("lagging-watches")).contains("unread");
      call.request(Integer.MAX_VALUE);
      doctor.awaitEnd("lagging-watches");
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  @Ends("open-to-web-pages")
  void authentication_closes_the_gateway() throws IOException {
    var doctor = new PrintedRemedies(started(1, "--bcrypt-cost=4", "--cors=*"), ended);
    doctor.follow("open-to-web-pages");
    doctor.logIn(TestCluster.PASSWORD);
    doctor.awaitEnd("open-to-web-pages");
  }

  @Test
  @Tag("long")
  @Ends({"no-backup", "restore-unfinished"})
  void a_backup_is_saved_and_its_restore_is_canceled() throws IOException {
    var cluster = started(1);
    var doctor = new PrintedRemedies(cluster, ended);
    var repository = directory.resolve("backups");
    doctor.succeed(doctor.await("no-backup").replace("./backups", repository.toString()));
    doctor.awaitEnd("no-backup");

    // A link to itself is a failure of the target, and no damage.
    try (var files = Files.walk(repository)) {
      for (var file : files.filter(each -> each.toString().contains("/data-")).toList()) {
        var link = Files.createSymbolicLink(directory.resolve("link"), file);
        Files.move(link, file, StandardCopyOption.REPLACE_EXISTING);
      }
    }
    cluster.refused("backup restore --keyspace=parts --as=copy", repository);
    assertThat(doctor.run(doctor.await("restore-unfinished")).out()).contains("--cancel");
    cluster.ok("backup restore --cancel");
    doctor.awaitEnd("restore-unfinished");
  }

  @Test
  @Tag("long")
  @Ends({"no-backup", "backup-failing"})
  void a_schedule_starts_and_outlasts_a_failure() throws IOException {
    var repository = directory.resolve("backups");
    var cluster = started(1, "--backup-target=nightly=" + repository);
    var doctor = new PrintedRemedies(cluster, ended);
    doctor.follow("no-backup");
    doctor.awaitEnd("no-backup");

    cluster.ok("backup status --wait=1m");
    var aside = Files.move(repository, directory.resolve("aside"));
    Files.createFile(repository);
    write(cluster);
    assertThat(doctor.run(doctor.await("backup-failing")).out()).contains("nightly");
    Files.delete(repository);
    Files.move(aside, repository);
    doctor.awaitEnd("backup-failing");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--shards=2 --transactions"})
  @Tag("long")
  @Ends("backup-gap")
  void a_gap_is_explained_until_its_backups_are_pruned(String layout) throws IOException {
    var repository = directory.resolve("backups");
    var cluster = started(3, "--backup-target=nightly=" + repository);
    var doctor = new PrintedRemedies(cluster, ended);
    // Only the leader learns the cause, and `doctor` calls the first member.
    var move = "move-leader " + id(cluster, 1) + " --endpoints=" + cluster.endpoints();
    var _ = Eventually.until(() -> cluster.run(move), ran -> ran.exit() == 0);
    cluster.ok("backup schedule nightly --upload-every=200ms --yes");
    cluster.ok("backup status --wait=1m");

    var aside = Files.move(repository, directory.resolve("aside"));
    Files.createFile(repository);
    cluster.ok("keyspace create fresh " + layout);
    var end = Instant.now().plusSeconds(6);
    Eventually.holds("a long outage", TestCluster.READY, () -> Instant.now().isAfter(end));
    Files.delete(repository);
    Files.move(aside, repository);

    var command = doctor.await("backup-gap");
    var cause = "the keyspace fresh was created";
    assertThat(doctor.run("concord doctor").out()).contains(cause);
    assertThat(cluster.member(1).output()).containsPattern("has a gap: .*" + cause);
    var status = Eventually.until(() -> doctor.run(command), ran -> ran.exit() == 0);
    assertThat(status.out()).contains("ok, with earlier gaps");
    cluster.ok(SHORT_RETENTION);
    doctor.awaitEnd("backup-gap");
  }

  @Test
  @Tag("long")
  @Ends("backup-future")
  void a_backup_with_future_times_is_listed_until_it_is_pruned() throws IOException {
    var repository = directory.resolve("backups");
    var cluster = started(1, "--backup-target=nightly=" + repository);
    var doctor = new PrintedRemedies(cluster, ended);
    DatedBackups.save(repository, System.currentTimeMillis(), 1, -1, 2);
    cluster.ok("backup schedule nightly --upload-every=200ms --adopt --yes");
    var status = doctor.run(doctor.await("backup-future"));
    assertThat(status.out() + status.err()).contains("has times in the future");
    cluster.ok(SHORT_RETENTION);
    doctor.awaitEnd("backup-future");
  }

  @Test
  @Tag("long")
  @Ends("upgrade-not-finalized")
  void an_upgrade_of_released_data_is_finalized() throws IOException {
    ReleasedData.unpack("features-7.zip.base64", directory);
    var node =
        TestCluster.single(
            directory.resolve("n1"),
            "--plugin-dir=" + ROOT.resolve("plugins/target/shipped"),
            "--name=n1",
            "--initial-advertise-peer-urls=http://127.0.0.1:27131",
            "--auto-finalize-upgrades=false");
    clusters.add(node);
    var doctor = new PrintedRemedies(node.found(), ended);
    var status = doctor.follow("upgrade-not-finalized");
    doctor.succeed(groups("Next: Run `([^`]+)`", status).getFirst());
    doctor.awaitEnd("upgrade-not-finalized");
  }

  /// Starts members whose peer connections pass `relay`. Each is a site, named by its id. They
  /// listen at the peer ports of the cluster's second half, which never starts.
  private TestCluster relayed(int size, SiteRelay relay) throws IOException {
    var cluster = described(2 * size);
    var members =
        IntStream.range(0, size)
            .mapToObj(i -> TestCluster.name(i) + "=" + cluster.peerUrl(i))
            .collect(Collectors.joining(",", "--initial-cluster=", ""));
    for (int i = 0; i < size; i++) {
      var _ =
          cluster.startInProcess(
              i,
              members,
              "--initial-advertise-peer-urls=" + cluster.peerUrl(i),
              "--listen-peer-urls=" + cluster.peerUrl(size + i));
    }
    connect(cluster, relay);
    IntStream.range(0, size).forEach(i -> cluster.member(i).awaitReady(TestCluster.READY));
    return filled(cluster);
  }

  private static void connect(TestCluster cluster, SiteRelay relay) throws IOException {
    int size = cluster.size() / 2;
    for (int i = 0; i < size; i++) {
      relay.forward(
          cluster.peerPort(i), cluster.peerPort(size + i), id(cluster, i), Long::toHexString);
    }
  }

  private static String id(TestCluster cluster, int index) {
    return Long.toHexString(((InProcessServer) cluster.member(index)).member());
  }

  @Test
  @Tag("long")
  @Ends({"no-leader", "peers-apart"})
  void members_without_peer_connections_answer_the_commands() throws IOException {
    TestCluster cluster;
    try (var relay = new SiteRelay(Duration.ZERO)) {
      cluster = relayed(3, relay);
    }
    var doctor = new PrintedRemedies(cluster, ended);
    assertThat(doctor.follow("peers-apart")).contains(cluster.peerUrl(1), cluster.peerUrl(2));
    assertThat(doctor.follow("no-leader")).contains(cluster.address(1), cluster.address(2));
    var report =
        Eventually.until(
            () -> doctor.run("concord doctor"), ran -> ran.out().contains("No leader in"));
    assertThat(report.out()).as("it needs the cluster's leader").doesNotContain("shard list");
    try (var relay = new SiteRelay(Duration.ZERO)) {
      connect(cluster, relay);
      List.of("peers-apart", "no-leader").forEach(doctor::awaitEnd);
      write(cluster);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--shards=2 --transactions"})
  @Tag("long")
  @Ends("shard-no-leader")
  void a_shard_whose_voters_are_cut_off_is_listed(String layout) throws IOException {
    try (var relay = new SiteRelay(Duration.ZERO)) {
      var cluster = relayed(5, relay);
      var keyspace = "three";
      cluster.ok("keyspace create three --replicas=3 " + layout);
      cluster.ok("put k v --keyspace=three");
      var doctor = new PrintedRemedies(cluster, ended);
      var shard =
          cluster
              .client(cluster.options(0))
              .inspection()
              .describe(DescribeRequest.newBuilder().setKeyspace(keyspace).build())
              .getShards(0);
      relay.cut(
          shard.getVotersList().stream()
              .map(Long::toHexString)
              .filter(voter -> !voter.equals(id(cluster, 0)))
              .limit(2)
              .toList());
      var _ = Eventually.until(() -> cluster.run("put k v"), ran -> ran.exit() == 0);
      assertThat(doctor.follow("shard-no-leader")).contains(keyspace);
      relay.cut(List.of());
      doctor.awaitEnd("shard-no-leader");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "plain", "parts"})
  @Tag("long")
  @Ends("lag")
  void a_member_that_was_cut_off_catches_up(String keyspace) throws IOException {
    try (var relay = new SiteRelay(Duration.ZERO)) {
      var cluster = relayed(3, relay);
      var doctor = new PrintedRemedies(cluster, ended);
      var kv = cluster.client(cluster.options(0).withKeyspace(keyspace)).kv();
      relay.cut(List.of(id(cluster, 2)));
      write(cluster);
      try (var writers = Executors.newVirtualThreadPerTaskExecutor()) {
        for (int i = 0; i < 50; i++) {
          writers.execute(() -> IntStream.range(0, 210).forEach(_ -> kv.put("k", "")));
        }
      }
      assertThat(doctor.follow("lag")).as("a log index or the lag").containsPattern("│ +1\\d{4} │");
      assertThat(doctor.run("concord doctor").out()).contains("of the keyspace " + keyspace);
      relay.cut(List.of());
      doctor.awaitEnd("lag");
    }
  }

  @Test
  @Tag("long")
  @Ends({"member-down", "missing-replicas", "member-unstarted", "no-quorum"})
  void lost_members_are_replaced_removed_or_left_behind() throws IOException {
    var cluster = filled(described(5).found(3));
    var doctor = new PrintedRemedies(cluster, ended);
    doctor.succeed("concord member add n5 --learner --peer-urls=" + cluster.peerUrl(4));
    doctor.follow("member-unstarted");
    doctor.awaitEnd("member-unstarted");

    cluster.member(2).stop();
    assertThat(doctor.follow("missing-replicas")).contains("plain", "parts");
    join(cluster, 3, doctor, doctor.await("member-down"));
    doctor.awaitEnd("member-down");
    doctor.awaitEnd("missing-replicas");

    var _ = Eventually.until(() -> cluster.run("member can-stop n2"), ran -> ran.exit() == 0);
    cluster.member(1).stop();
    cluster.member(3).stop();
    var command = doctor.await("no-quorum");
    cluster.member(0).stop();
    doctor.succeed(command.replace("DIRECTORY", cluster.dataDirectory(0).toString()));
    cluster.restart(0);
    cluster.member(0).awaitReady(TestCluster.READY);
    doctor.awaitEnd("no-quorum");
    write(cluster);
  }

  /// Runs a command that adds a member, and starts that member with the printed settings.
  private static void join(TestCluster cluster, int index, PrintedRemedies doctor, String command) {
    var printed =
        doctor.succeed(
            command
                .replace("NEW_NAME", TestCluster.name(index))
                .replace("NEW_URL", cluster.peerUrl(index)));
    var members = groups("INITIAL_CLUSTER=\"(.*)\"", printed).getFirst();
    cluster
        .startInProcess(index, "--initial-cluster=" + members, "--initial-cluster-state=existing")
        .awaitReady(TestCluster.READY);
  }

  @Test
  @Tag("long")
  @Ends({"member-moved", "member-undialed", "member-silent"})
  void wrong_addresses_are_corrected() throws IOException {
    var cluster = filled(described(4).found(2));
    var doctor = new PrintedRemedies(cluster, ended);
    restart(cluster, "--listen-peer-urls=" + cluster.peerUrl(2));
    doctor.follow("member-moved");
    doctor.awaitEnd("member-moved");

    var listen = "--listen-peer-urls=" + cluster.peerUrl(3);
    restart(cluster, listen, "--initial-advertise-peer-urls=" + cluster.peerUrl(2));
    doctor.succeed(doctor.await("member-undialed").replace("NEW_URL", cluster.peerUrl(3)));
    doctor.awaitEnd("member-undialed");

    restart(cluster, listen, "--advertise-client-urls=" + cluster.url(2));
    var health = doctor.run(doctor.await("member-silent") + " --command-timeout=2s");
    assertThat(health.err()).contains(cluster.address(2) + " is unhealthy");
    restart(cluster, listen);
    doctor.awaitEnd("member-silent");
  }

  private static void restart(TestCluster cluster, String... flags) {
    cluster.member(1).stop();
    cluster.startInProcess(1, flags).awaitReady(TestCluster.READY);
  }

  @Test
  @Tag("long")
  @Ends({"even-voters", "fully-replicated"})
  void four_members_get_fewer_replicas_and_a_fifth_member() throws IOException {
    var cluster = described(5).found(4);
    cluster.ok("keyspace create plain");
    cluster.ok("keyspace create parts --shards=2 --replicas=0");
    var doctor = new PrintedRemedies(cluster, ended);
    doctor.follow("fully-replicated");
    doctor.awaitEnd("fully-replicated");
    join(cluster, 4, doctor, doctor.await("even-voters"));
    doctor.awaitEnd("even-voters");
  }

  @Test
  @Tag("long")
  @Ends({"uneven-replicas", "uneven-leaders"})
  void shards_are_balanced() throws IOException {
    var cluster = described(3, "--balancing=off").found();
    var doctor = new PrintedRemedies(cluster, ended);
    cluster.ok("node drain n3");
    cluster.ok("keyspace create thin --shards=9 --replicas=1");
    cluster.ok("node accept n3");
    doctor.follow("uneven-replicas");
    doctor.awaitEnd("uneven-replicas");

    cluster.ok("keyspace drop thin");
    cluster.ok("keyspace create wide --shards=9");
    var _ = Eventually.until(() -> cluster.run("member can-stop n2"), ran -> ran.exit() == 0);
    restart(cluster);
    doctor.follow("uneven-leaders");
    doctor.awaitEnd("uneven-leaders");
  }

  @Test
  @Tag("long")
  @Ends({"cluster-waiting", "standby-failing", "standby-differs"})
  void a_standby_follows_and_returns() throws IOException {
    var east = described(1, "--backup-target=nightly=" + directory.resolve("east"));
    var west = described(1, "--backup-target=nightly=" + directory.resolve("west"));
    east.startInProcess(0, east.all(), "--peer-cluster=west=" + west.url(0))
        .awaitReady(TestCluster.READY);
    west.startInProcess(0, west.all(), "--peer-cluster=east=" + east.url(0))
        .awaitReady(TestCluster.READY);
    filled(east).ok("backup schedule nightly --yes");
    var doctor = new PrintedRemedies(west, ended);
    west.ok("standby follow east");
    var _ = Eventually.until(() -> west.run("standby verify"), ran -> ran.exit() == 0);

    var status = doctor.run(doctor.await("standby-differs"));
    assertThat(status.out() + status.err()).contains("schedule");
    west.ok("backup schedule nightly --adopt --yes");
    doctor.awaitEnd("standby-differs");

    east.member(0).stop();
    assertThat(doctor.run(doctor.await("standby-failing")).err()).contains("has a problem");
    east.restart(0);
    doctor.awaitEnd("standby-failing");

    west.member(0).stop();
    TestCluster.delete(west.dataDirectory(0));
    west.restart(0);
    west.member(0).awaitReady(TestCluster.READY);
    status = doctor.run(doctor.await("cluster-waiting"));
    assertThat(status.out() + status.err()).contains("standby follow");
    west.ok("standby follow east");
    doctor.awaitEnd("cluster-waiting");
  }

  @Test
  @Tag("long")
  @Ends("shadow-failing")
  void a_shadow_gets_a_follower_again() throws IOException {
    var etcd = described(1).found();
    var cluster = described(1).found();
    cluster.ok("keyspace create team");
    var doctor = new PrintedRemedies(cluster, ended);
    var start = "shadow start --keyspace=team --etcd=" + etcd.endpoints();
    new RunningCommand(cluster, start).says("loaded").close();
    assertThat(doctor.run(doctor.await("shadow-failing")).out()).contains("no replicator");
    try (var _ = new RunningCommand(cluster, start)) {
      doctor.awaitEnd("shadow-failing");
    }
  }
}

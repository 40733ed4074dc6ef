package io.concordkv.cli.shadow;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.ClusterCertificates;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.testkit.Repetitions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/// A shadow of real etcd clusters. The property `etcd.programs` lists the releases.
@Tag("protocol")
@ParameterizedClass
@MethodSource("io.concordkv.cli.shadow.EtcdProcesses#programs")
final class EtcdShadowIT {
  private final String program;
  private final ArrayDeque<AutoCloseable> opened = new ArrayDeque<>();

  EtcdShadowIT(String program) {
    this.program = program;
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.push(resource);
    return resource;
  }

  @AfterEach
  void stop() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
  }

  private ConcordClient client(ClientOptions options) {
    var client = open(ConcordClient.open(options));
    awaitLeader(client);
    return client;
  }

  private static void awaitLeader(ConcordClient client) {
    Eventually.holds(
        "the store serves",
        TestCluster.READY,
        () -> {
          try {
            return Stores.revision(client) > 0;
          } catch (ClientException starting) {
            return false;
          }
        });
  }

  private RunningCommand follower(TestCluster target, EtcdProcesses etcd, String options) {
    return open(
        new RunningCommand(target, "shadow start --etcd=" + etcd.endpoints() + " " + options));
  }

  @Test
  void clients_move_to_the_keyspace_and_back_with_equal_revisions() throws Exception {
    var etcd = open(new EtcdProcesses(program, 3)).start();
    var target = open(TestCluster.inProcess("etcd-shadow", 3));
    var from = client(etcd.options());
    var into = target.client(TestCluster.READY);
    long ended = from.lease().grant(600).getID();
    long lease = from.lease().grant(900).getID();
    Stores.fill(from, "k", 1000, number -> number % 10 == 0 ? lease : 0);
    long compacted = Stores.put(from, "k1", ended);
    var _ = from.lease().revoke(ended);
    Stores.compact(from, compacted);
    var writer = open(new BusyWriter(from, "w"));
    var first = follower(target, etcd, "").says("loaded a snapshot");
    var spare = follower(target, etcd, "").says("waiting as a spare");
    Stores.awaitEqual(from, into);
    assertThat(Stores.all(into, compacted)).isEqualTo(Stores.all(from, compacted));

    for (int member = 0; member < 3; member++) {
      etcd.kill(member);
      target.member(member).stop();
      writer.proceeds();
      etcd.start(member);
      target.restart(member);
      Stores.awaitEqual(
          client(etcd.options().withEndpoints(List.of(Endpoint.parse(etcd.url(member))))), into);
    }
    first.close();
    spare.says("this replicator is active");
    writer.proceeds();
    long revision = Stores.revision(from);
    Stores.awaitEqual(from, into);
    assertThat(Stores.events(into, compacted + 1, revision))
        .isEqualTo(Stores.events(from, compacted + 1, revision));
    Stores.compact(from, revision);
    var _ = Stores.awaitShadow(into, now -> now.getCompactRevision() == revision);

    assertThat(target.refused("shadow switch --yes --max-pause=1ms --wait=0s"))
        .contains("--max-pause");
    writer.proceeds();
    long unused = from.lease().grant(700).getID();
    var switching =
        open(new RunningCommand(target, "shadow switch --yes")).says("The keyspace is open");
    writer.isCompleteIn(into);
    assertThat(Stores.leases(into)).isEqualTo(Map.of(lease, 900L, unused, 700L));
    assertThat(into.internal().shadow().status().getReport().getBases()).isEqualTo(1);
    etcd.kill(0);
    etcd.kill(1);
    etcd.signal(2, "STOP");
    var frozen = Stores.awaitShadow(into, now -> now.getReport().getRunningMembersCount() <= 1);
    assertThat(frozen.getReport().getRunningMembersList())
        .singleElement()
        .asString()
        .isSubstringOf(etcd.url(2));
    etcd.kill(2);
    switching.endsWith(0, "The switch is complete");
    spare.endsWith(0, "no longer responds");

    returnTo(target, open(new BusyWriter(into, "x")), lease);
  }

  private void returnTo(TestCluster target, BusyWriter writer, long lease) throws Exception {
    var into = target.client(TestCluster.READY);
    var back = open(new EtcdProcesses(program, 1));
    var snapshot = target.dataDirectory(0).resolveSibling("way-back.db");
    assertThat(target.run("snapshot save", snapshot).exit()).isZero();
    long saved = Stores.revision(into);
    back.restore(snapshot);
    var reverse =
        open(new RunningCommand(target, "shadow reverse --yes --etcd=" + back.endpoints()));
    reverse.says("waiting for etcd");
    var again = client(back.start().options());
    reverse.says("etcd follows the keyspace");
    long brief = into.lease().grant(600).getID();
    Stores.fill(into, "many", 600, number -> number % 2 * brief);
    var _ = into.lease().revoke(brief);
    var _ = into.kv().deletePrefix("many");
    var _ = Stores.put(into, "kept", into.lease().open(Duration.ofSeconds(5)).id());
    writer.proceeds();
    var leases = Stores.leases(into);
    Stores.compact(into, saved);

    assertThat(target.ok("shadow rollback --yes")).contains("etcd has all data");

    reverse.endsWith(0, "returned to etcd");
    long last = into.internal().shadow().status().getRevision();
    writer.isCompleteIn(again);
    assertThat(Stores.all(again, last)).isEqualTo(Stores.all(into, last));
    assertThat(Stores.events(again, saved + 1, last))
        .isEqualTo(Stores.events(into, saved + 1, last));
    assertThat(again.lease().timeToLive(lease, false).getGrantedTTL()).isEqualTo(leases.get(lease));
    assertThat(target.refused("put a 1")).contains("closed for the return to etcd");
    var watch = target.run("watch kept --rev=" + (saved + 1));
    assertThat(watch.out()).contains("kept");
    assertThat(watch.err()).contains("closed for the return to etcd");
  }

  @Test
  void large_revisions_and_values_arrive_and_a_missed_compaction_loads_a_new_snapshot() {
    // The timeout of requests follows that of elections.
    var etcd =
        open(new EtcdProcesses(program, 1, "--unsafe-no-fsync", "--election-timeout=20000"))
            .start();
    var target = open(TestCluster.inProcess("etcd-shadow", 1));
    var from = client(etcd.options());
    var into = target.client(TestCluster.READY);
    long lease = from.lease().grant(600).getID();
    var _ =
        from.kv().put(ByteString.copyFromUtf8("large"), ByteString.copyFrom(new byte[1_572_000]));
    var follower = follower(target, etcd, "").says("loaded a snapshot");
    var _ =
        from.kv().put(ByteString.copyFromUtf8("larger"), ByteString.copyFrom(new byte[1_572_700]));
    Stores.fill(from, "a key with a lease, or without one ", 26_000, number -> number % 2 * lease);
    Stores.fill(from, "range/", Repetitions.of(15_000, 100_000), _ -> 0);
    var _ = from.lease().revoke(lease);
    var _ = from.kv().deletePrefix("range/");
    Stores.awaitEqual(from, into);
    assertThat(into.internal().shadow().status().getReport().getBases()).isEqualTo(1);

    follower.close();
    var value = ByteString.copyFrom(new byte[1_500_000]);
    // The full amount exceeds the limit of a message without fragments.
    for (int i = 0; i < Repetitions.of(1, 100); i++) {
      var _ = from.kv().put(ByteString.copyFromUtf8("larger"), value);
    }
    try (var _ = follower(target, etcd, "")) {
      Stores.awaitEqual(from, into);
      assertThat(into.internal().shadow().status().getReport().getBases()).isEqualTo(1);
    }
    var _ = Stores.put(from, "missed", 0);
    Stores.compact(from, Stores.put(from, "missed", 0));
    follower(target, etcd, "").says("etcd no longer has the revision");
    // With the full amount, the snapshot has 200 MB.
    Eventually.holds(
        "the second snapshot",
        TestCluster.READY.multipliedBy(5),
        () -> into.internal().shadow().status().getReport().getBases() > 1);
    Stores.awaitEqual(from, into);
  }

  @Test
  void users_and_passwords_follow_over_tls() {
    var target = open(TestCluster.inProcess("etcd-shadow", 1, "--bcrypt-cost=4"));
    var certificates = new ClusterCertificates(target.dataDirectory(0).resolve(".."));
    var flags = certificates.serverFlags().stream().filter(flag -> !flag.startsWith("--peer"));
    var etcd = open(new EtcdProcesses(program, 1, flags.toArray(String[]::new))).start();
    var secure = etcd.options().withTls(certificates.clientSettings());
    var auth = client(secure).auth();
    var _ = auth.addUser("root", "first");
    var _ = auth.addRole("root");
    var _ = auth.grantRole("root", "root");
    var _ = auth.addUser("ann", "old");
    var _ = auth.addRole("reader");
    var _ =
        auth.grantPermission(
            "reader", Permission.newBuilder().setKey(ByteString.copyFromUtf8("a")).build());
    var _ = auth.grantRole("ann", "reader");
    var _ = auth.enable();
    var from = client(secure.withUser("root", "first"));
    var _ = from.kv().put("a", "1");
    var tls = String.join(" ", certificates.clientFlags()).replace("--", "--etcd-");
    follower(target, etcd, tls + " --etcd-user=root:first").says("loaded a snapshot");
    var into = target.client(target.options(0).withUser("root", "first"));
    Stores.awaitEqual(from, into);
    assertThat(target.refused("get a --consistency=s")).contains("user name is empty");
    assertThat(target.refused("user add eve:x --user=root:first")).contains("shadow of etcd");

    var _ = from.auth().changePassword("ann", "new");
    var switched = target.run("shadow switch --yes --wait=0s --user=root:first");

    assertThat(switched.out())
        .as(switched.err())
        .contains("The keyspace is open")
        .doesNotContain("will be denied access");
    assertThat(switched.out().contains("lets any client change its users"))
        .isEqualTo(
            into.internal().shadow().status().getReport().getEtcdVersion().startsWith("3.4."));
    assertThat(target.ok("get a --user=ann:new")).contains("1");
    assertThat(target.refused("get a --user=ann:old")).contains("authentication failed");
    assertThat(target.refused("put a 2 --user=ann:new")).contains("permission denied");

    var _ = into.auth().changePassword("ann", "newer");
    var logins = " --yes --user=root:first --etcd-user=root:first --etcd=" + etcd.endpoints();
    assertThat(target.refused("shadow reverse " + tls + logins)).contains("its old addresses");
    var renamed = logins.replace("127.0.0.1", "localhost");
    assertThat(target.refused("shadow reverse " + tls + renamed)).contains("its old addresses");
    var before = etcd.endpoints();
    etcd.move(0);
    from = client(etcd.options().withTls(certificates.clientSettings()).withUser("root", "first"));
    open(new RunningCommand(
            target, "shadow reverse " + tls + logins.replace(before, etcd.endpoints())))
        .says("lifted the fence");
    var full = AlarmMember.newBuilder().setAlarm(AlarmType.NOSPACE).setMemberID(1).build();
    var _ = from.maintenance().raise(full);
    assertThat(target.refused("shadow rollback --yes --user=root:first")).contains("alarm NOSPACE");
    var _ = from.maintenance().disarm(full);
    assertThat(target.refused("shadow rollback --yes --user=root:first"))
        .contains("may differ: ann");
    var _ = from.auth().changePassword("ann", "newer");
    target.ok("shadow rollback --yes --user=root:first --passwords-are-set");
    var _ = from.kv().put("a", "2");
  }

  @Test
  void a_write_to_etcd_just_after_a_rollback_is_no_difference() {
    var target = open(TestCluster.inProcess("etcd-shadow", 1));
    var into = target.client(TestCluster.READY);
    var _ = into.kv().put("a", "1");
    var snapshot = target.dataDirectory(0).resolveSibling("early.db");
    target.ok("snapshot save " + snapshot);
    var etcd = open(new EtcdProcesses(program, 1));
    etcd.restore(snapshot);
    var back = client(etcd.start().options());
    var follower =
        open(new RunningCommand(target, "shadow reverse --yes --etcd=" + etcd.endpoints()))
            .says("etcd follows the keyspace");

    open(new RunningCommand(target, "shadow rollback --yes"));
    var _ = Stores.awaitShadow(into, now -> now.getReport().getPhase() == Phase.SWITCHED);
    // The copy restarts within 500 ms, and the replicator ends its jobs after about 1 s.
    long dueNanos = System.nanoTime() + Duration.ofMillis(550).toNanos();
    Eventually.holds("the restart", TestCluster.READY, () -> System.nanoTime() - dueNanos > 0);
    var _ = back.kv().put("a", "2");

    follower.endsWith(0, "switched to etcd");
    assertThat(into.internal().shadow().status().getReport().getDifferenceNotesList()).isEmpty();
  }

  @Test
  void a_tenant_returns_only_if_its_certificate_keeps_its_roles_in_etcd() {
    var target = open(TestCluster.of("etcd-shadow", 1, "--bcrypt-cost=4").withTls().withUsers());
    var files = target.found().certificates();
    var bound = files.settingsOf("api");
    target.ok("tenant create a --certificate-name=api");
    var tls = "--cacert=%s --cert=%s --key=%s";
    var ca = files.file("authority.pem");
    var tenant = tls.formatted(ca, files.file("api.pem"), files.file("api.key")) + " ";
    var root = tls.formatted(ca, files.file("root.pem"), files.file("root.key"));
    var own =
        target.client(
            ClientOptions.of(target.url(0)).withCallTimeout(TestCluster.READY).withTls(bound));
    var _ = own.kv().put("a", "1");
    var snapshot = target.dataDirectory(0).resolveSibling("tenant.db");
    open(new RunningCommand(target, tenant + "snapshot save " + snapshot)).endsWith(0, "saved");
    var flags = files.serverFlags().stream().filter(flag -> !flag.startsWith("--peer"));
    var etcd = open(new EtcdProcesses(program, 1, flags.toArray(String[]::new)));
    etcd.restore(snapshot);
    var back = client(etcd.start().options().withTls(files.settingsOf("root")));
    var reverse =
        "shadow reverse --yes --etcd=%s %s"
            .formatted(etcd.endpoints(), root.replace("--", "--etcd-"));
    open(new RunningCommand(target, tenant + reverse)).says("etcd follows the keyspace");
    var switching = tenant + "shadow rollback --yes";

    open(new RunningCommand(target, switching)).endsWith(1, "api (bound to root)");
    for (var store : List.of(own, back)) {
      var _ = store.auth().addUserWithoutPassword("api");
    }
    open(new RunningCommand(target, switching)).endsWith(1, "api (bound to root)");
    var _ = own.kv().put("a", "2");
    for (var store : List.of(own, back)) {
      var _ = store.auth().grantRole("api", "root");
    }
    open(new RunningCommand(target, switching)).endsWith(0, "etcd has all data");

    assertThat(Stores.revision(client(etcd.options().withTls(bound)))).isEqualTo(3);
  }

  @Test
  void a_switch_during_which_the_keyspace_fails_lifts_its_fence_and_stays_aborted() {
    var etcd = open(new EtcdProcesses(program, 1)).start();
    var target = open(TestCluster.inProcess("etcd-shadow", 1));
    var from = client(etcd.options());
    var into = target.client(TestCluster.READY);
    var follower = follower(target, etcd, "");
    Stores.awaitEqual(from, into);
    // The switch waits for the frozen etcd while the keyspace stops.
    etcd.signal(0, "STOP");
    try (var keyspace = new ShadowKeyspace(target.options(0))) {
      var _ =
          keyspace.update(edit -> {
            edit.report.setPhase(Phase.FENCING).setAttempt(1).setMaxPauseMillis(60_000);
            edit.report.setSwitchedMillis(System.currentTimeMillis());
            return true;
          });
    }
    long seen = into.internal().shadow().status().getVersion();
    var _ = Stores.awaitShadow(into, now -> now.getVersion() > seen + 1);
    target.member(0).stop();
    etcd.signal(0, "CONT");
    follower.says("the switch fails");
    var _ = from.kv().put("a", "1");

    target.restart(0);

    follower.says("aborted the switch");
    var _ = from.kv().put("a", "2");
    Stores.awaitEqual(from, into);
  }

  @Test
  void a_damaged_value_in_etcd_is_reported() throws IOException {
    var etcd = open(new EtcdProcesses(program, 1)).start();
    var target = open(TestCluster.inProcess("etcd-shadow", 1));
    var from = client(etcd.options());
    var _ = from.kv().put("key", "the right value");
    var follower = follower(target, etcd, "");
    Stores.awaitEqual(from, target.client(TestCluster.READY));

    etcd.killAll();
    var file = Files.readString(etcd.database(0), StandardCharsets.ISO_8859_1);
    Files.writeString(
        etcd.database(0), file.replace("the right", "the wrong"), StandardCharsets.ISO_8859_1);
    etcd.start();

    follower.says("the key \"key\" has another value");
  }

  @Test
  void the_way_back_refuses_another_etcd_and_stops_at_a_write_of_its_own() {
    var etcd = open(new EtcdProcesses(program, 1)).start();
    var other = open(new EtcdProcesses(program, 1)).start();
    var target = open(TestCluster.inProcess("etcd-shadow", 1));
    var into = target.client(TestCluster.READY);
    Stores.fill(into, "k", 300, _ -> 0);
    var _ = client(other.options()).kv().put("theirs", "1");
    assertThat(target.refused("shadow reverse --yes --etcd=" + other.endpoints()))
        .contains("not a copy of the keyspace");
    assertThat(Stores.revision(client(other.options()))).isEqualTo(2);

    var reverse =
        open(new RunningCommand(target, "shadow reverse --yes --etcd=" + etcd.endpoints()));
    var back = client(etcd.options());
    Eventually.holds("etcd follows", TestCluster.READY, () -> Stores.revision(back) == 4);
    var _ = back.kv().put("theirs", "1");
    var _ = into.kv().put("ours", "1");

    reverse.says("etcd has a change of its own");
    var _ = Stores.awaitShadow(into, now -> now.getReport().getOpenDifferences() > 0);
    assertThat(target.refused("shadow rollback --yes")).contains("differ");
    target.ok("put still open");
  }
}

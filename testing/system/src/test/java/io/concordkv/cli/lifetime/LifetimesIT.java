package io.concordkv.cli.lifetime;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.concordkv.cli.cluster.TestCluster.READY;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.shadow.RunningCommand;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Lease;
import io.concordkv.client.coordination.Elections;
import io.concordkv.client.coordination.Locks;
import io.concordkv.edge.call.LeaderRule;
import io.concordkv.edge.call.TenantAccess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Each case creates objects in a running cluster, uses them, and ends them. [LeakCheck] must then
/// find nothing of them. At last, the same holds for the cluster itself.
final class LifetimesIT {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Path DIRECTORY = TestCluster.fresh("lifetimes");

  private static LeakCheck process;
  private static TestCluster nodes;

  private LeakCheck check;

  @BeforeAll
  static void start() {
    process = LeakCheck.ofProcess(DIRECTORY);
    nodes =
        TestCluster.in(
                DIRECTORY,
                3,
                "--bcrypt-cost=4",
                "--balancing=off",
                "--snapshot-count=20",
                "--strict-reconfig-check=false",
                "--backup-target=nightly=" + DIRECTORY.resolve("nightly"),
                "--plugin-dir="
                    + Path.of(
                        System.getProperty("concord.root", "../.."), "plugins/target/shipped"))
            .withUsers()
            .found();
  }

  @BeforeEach
  void noteTheCluster() {
    check = LeakCheck.within(nodes);
  }

  @AfterEach
  void nothingIsLeft() {
    check.awaitRelease();
  }

  @AfterAll
  @SuppressWarnings("NullAway") // The field would keep the stopped servers.
  static void stoppedServersLeaveNothing() {
    nodes.close();
    nodes = null;
    process.awaitRelease();
  }

  private static ConcordClient open(int member, String keyspace) {
    return ConcordClient.open(nodes.options(member).withKeyspace(keyspace));
  }

  /// Creates a keyspace with an index and a validator, and uses it through each member.
  private static void create(String keyspace, String options) throws InterruptedException {
    nodes.ok("keyspace create " + keyspace + " --transactions " + options);
    nodes.ok("index create i --prefix=k --number=n --keyspace=" + keyspace);
    nodes.ok("validator create v --prefix=k --set=schema={} --keyspace=" + keyspace);
    for (int member = 0; member < nodes.size(); member++) {
      try (var client = open(member, keyspace);
          var watcher = client.watch().prefix("k")) {
        client.kv().put("k", "{\"n\":1}", HOUR);
        client.transact(tx -> {
          List.of("k1", "k2", "k3", "k4").forEach(key -> tx.in(keyspace).put(key, "{\"n\":2}"));
          return true;
        });
        assertThat(watcher.poll(READY)).isNotNull();
      }
    }
    assertThat(nodes.ok("index search i --where=n>1 --keyspace=" + keyspace)).contains("k4");
  }

  private static void drop(String keyspace) {
    try (var client = nodes.client(READY)) {
      client.keyspaces().drop(keyspace);
    }
  }

  @Test
  void a_keyspace_is_dropped_while_clients_use_it() throws InterruptedException {
    create("dropped", "");
    try (var client = open(1, "dropped");
        var _ = client.watch().prefix("k");
        var _ = client.maintenance().snapshot(nodes.endpoint(1))) {
      nodes.ok("compaction 3 --keyspace=dropped");
      nodes.ok("defrag --keyspace=dropped");
      drop("dropped");
    }
  }

  @Test
  @Tag("long")
  void a_shard_is_split_and_its_keyspace_is_dropped_by_force() throws InterruptedException {
    create("split", "--shards=2");
    try (var client = nodes.client(READY);
        var user = open(1, "split");
        var _ = user.watch().prefix("k")) {
      nodes.ok("shard split " + client.keyspaces().describe("split").getShards(0).getId());
      user.kv().put("k", "{}");
      check.awaitReplicas(9);
      assertThat(client.keyspaces().dropByForce("split")).isEmpty();
    }
  }

  @Test
  @Tag("long")
  void a_replica_moves_away_and_returns() throws InterruptedException {
    create("moved", "--replicas=1");
    try (var client = nodes.client(READY);
        var user = open(0, "moved")) {
      var shard = client.keyspaces().describe("moved").getShards(0);
      long first = shard.getPlacement(0);
      long other =
          client.cluster().members(true).getMembersList().stream()
              .map(member -> member.getID())
              .filter(id -> id != first)
              .findFirst()
              .orElseThrow();
      for (long member : List.of(other, first)) {
        client.keyspaces().place("moved", List.of(member));
        Eventually.until(
            () -> client.keyspaces().describe("moved").getShards(0).getLeader(),
            now -> now == member);
        check.awaitReplicas(1);
        assertThat(user.kv().get("k1")).isPresent();
      }
    }
    drop("moved");
  }

  @Test
  @Tag("long")
  void a_restore_replaces_a_keyspace(@TempDir Path repository) throws InterruptedException {
    create("restored", "");
    nodes.ok("backup save --yes", repository);
    nodes.ok("backup restore --replace --keyspace=restored", repository);
    check.awaitReplicas(3);
    drop("restored");
  }

  private static List<Path> tables(Path state) {
    return LeakCheck.list(state).filter(file -> file.toString().endsWith(".sst")).sorted().toList();
  }

  @Test
  @Tag("long")
  void a_damaged_replica_is_repaired() throws IOException {
    nodes.ok("keyspace create repaired");
    Path table;
    try (var root = nodes.client(READY);
        var client = open(2, "repaired")) {
      long shard = root.keyspaces().describe("repaired").getShards(0).getId();
      var state = nodes.dataDirectory(2).resolve("shards/" + shard + "/state");
      // Two flushes start no compaction, and the first table is complete when the second one
      // exists.
      for (int i = 0; i < 25; i++) {
        client.kv().put("k" + i, "");
      }
      table = Eventually.until(() -> tables(state), found -> found.size() > 1).getFirst();
    }
    Files.write(table, new byte[(int) Files.size(table)], StandardOpenOption.WRITE);
    Eventually.until(
        () -> nodes.runAt(2, "endpoint hashkv --keyspace=repaired"), _ -> !Files.exists(table));
    check.awaitReplicas(3);
    drop("repaired");
  }

  @Test
  @Tag("long")
  void series_are_dropped() {
    // The first series start a thread that stays with the member.
    useAndDropSeries();
    check.awaitReplicas(0);
    check = LeakCheck.within(nodes);
    useAndDropSeries();
  }

  private static void useAndDropSeries() {
    nodes.ok("series create points");
    nodes.ok("series append points heat 20");
    for (int member = 0; member < nodes.size(); member++) {
      assertThat(nodes.runAt(member, "series range points heat").succeeded()).contains("20");
    }
    drop("points");
  }

  @Test
  @Tag("long")
  void an_index_is_rebuilt_and_dropped_with_a_validator() {
    nodes.ok("index create i --prefix=index/ --number=n");
    nodes.ok("validator create v --prefix=index/ --set=schema={}");
    nodes.ok("put index/a", "{\"n\":1}");
    nodes.ok("index rebuild i");
    assertThat(nodes.ok("index search i --where=n>0")).contains("index/a");
    nodes.ok("index drop i");
    nodes.ok("validator drop v");
  }

  @Test
  @Tag("long")
  void a_schedule_ends_after_a_test_restore() {
    nodes.ok("backup schedule nightly --prove-every=1d --yes");
    try (var client = nodes.client(READY)) {
      Eventually.until(() -> client.backups().status().getSchedules(0), now -> now.hasProof());
    }
    nodes.ok("backup unschedule nightly");
  }

  @Test
  @Tag("long")
  void the_services_of_a_keyspace_end_with_each_reset_of_its_root() {
    nodes.ok("keyspace create reset");
    try (var client = nodes.client(READY)) {
      for (int i = 0; i < 2 * nodes.size(); i++) {
        var _ = client.keyspaces().resetRoot("reset", TestCluster.PASSWORD);
        nodes.ok("put a 1 --keyspace=reset");
      }
    }
    check.awaitAtMost(nodes.size(), TenantAccess.class);
    check.awaitAtMost(nodes.size(), LeaderRule.class);
    drop("reset");
  }

  @Test
  void a_member_is_removed(@TempDir Path directory) {
    var joining = TestCluster.in(directory, 1).withNames("n4");
    try (var client = nodes.client(READY)) {
      long id = client.cluster().add(List.of(joining.peerUrl(0)), true).getMember().getID();
      var member =
          joining.startInProcess(
              0, nodes.all() + ",n4=" + joining.peerUrl(0), "--initial-cluster-state=existing");
      try {
        member.awaitReady(READY);
        assertThat(LeakCheck.labels(nodes.url(0)))
            .anyMatch(label -> label.contains(Long.toHexString(id)));
        var _ = nodes.run("doctor");
        client.cluster().remove(id);
      } finally {
        member.stopRemoved();
      }
    }
  }

  @Test
  @Tag("long")
  void a_shadow_is_stopped(@TempDir Path directory) {
    nodes.ok("keyspace create shadowed");
    try (var source = TestCluster.in(directory, 1).found()) {
      source.ok("put a 1");
      var start =
          "shadow start --keyspace=shadowed --users=keyspace --user=root:%s --etcd=%s"
              .formatted(TestCluster.PASSWORD, source.endpoints());
      try (var follower = new RunningCommand(nodes, start)) {
        follower.says("loaded");
        nodes.ok("shadow stop --yes --keyspace=shadowed");
        follower.endsWith(0, "the shadow has ended");
      }
    }
    drop("shadowed");
  }

  private static List<AutoCloseable> openAll(ConcordClient client, String name)
      throws InterruptedException {
    return List.of(
        client.watch().prefix(name),
        client.watch().copy(name),
        client.lease().open(HOUR),
        client.maintenance().snapshot(nodes.endpoint(0)),
        new Locks(client).acquire(name + "/lock", HOUR),
        new Elections(client).campaign(name + "/election", copyFromUtf8("a"), HOUR),
        new Elections(client).observe(name + "/election"));
  }

  private static void openAndClose(ConcordClient client) throws Exception {
    for (var each : openAll(client, "closed")) {
      each.close();
    }
  }

  @Test
  @Tag("long")
  void the_objects_of_a_client_are_closed_before_it() throws Exception {
    try (var client = ConcordClient.open(nodes.options(0).withKeyspace("default"))) {
      client.kv().put("connected", "");
      var connected = LeakCheck.within(nodes);
      openAndClose(client);
      connected.awaitRelease();
    }
  }

  @Test
  void the_lease_of_a_closed_client_is_still_reported_as_lost() {
    Lease lease;
    try (var client = ConcordClient.open(nodes.options(0))) {
      lease = client.lease().open(Duration.ofSeconds(1));
    }
    assertThat(lease.lost()).succeedsWithin(READY);
    assertThat(lease.alive()).isFalse();
  }

  @Test
  void a_client_is_closed_with_open_objects() throws InterruptedException {
    check = LeakCheck.withConnections(nodes);
    try (var client = ConcordClient.open(nodes.options(0).withKeyspace("default"))) {
      var _ = openAll(client, "abandoned");
    }
  }
}

package io.concordkv.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.InProcessServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Follows the runbook for disaster recovery, in clusters with mutual TLS and users. The test only
/// causes the disasters, and starts and stops members.
@Tag("long")
final class RunbookIT {
  private static final String READ = "--keyspace=shop get order/1 --print-value-only";
  private static final String ENDPOINTS =
      "https://10.0.1.1:2379,https://10.0.1.2:2379,https://10.0.1.3:2379";

  @TempDir Path directory;

  private Path repository() {
    return directory.resolve("backups");
  }

  private TestCluster cluster(String name, int size) throws IOException {
    return TestCluster.in(
            Files.createDirectory(directory.resolve(name)),
            size,
            "--bcrypt-cost=4",
            "--backup-target=nightly=" + repository())
        .withTls();
  }

  private static void fill(TestCluster cluster) {
    Stream.of("keyspace create shop", "--keyspace=shop put order/1 paid", "user add web:w")
        .forEach(cluster::ok);
  }

  private static void schedule(TestCluster cluster) {
    cluster.ok("backup schedule nightly --upload-every=1s --yes");
    cluster.ok("backup status --wait=1m");
  }

  private static String find(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().findFirst().orElseThrow().group(1);
  }

  @Test
  void the_production_configuration_recovers_from_one_two_and_three_lost_disks()
      throws IOException {
    try (var east = new ProductionClusters(directory)) {
      east.setUpPrimary();
      east.preparePrimary();
      east.follow("concord keyspace create shop");
      east.follow("concord --keyspace=shop put order/1 paid");
      east.environment.put("REPOSITORY", repository().resolve("east").toString());

      long lost = east.await("e3").member();
      east.loseDisks("e3");
      try (var runbook = new Runbook("Lost member", east.environment)) {
        runbook.set("NEXT", "e1");
        runbook.step();
      }
      assertThat(east.await("e3").member()).isNotEqualTo(lost);
      east.follow("concord backup status --wait=1m");

      east.loseDisks("e2", "e3");
      try (var runbook = new Runbook("Lost quorum", east.environment)) {
        runbook.set("DATA", east.data("e1"));
        runbook.set("CLUSTER", Long.toHexString(east.await("e1").cluster()));
        east.stop("e1");
        runbook.step();
        runbook.step();
        runbook.step();
        east.start("e1");
        runbook.step();
      }
      east.follow("concord member can-stop e1");
      east.follow("concord --keyspace=shop put order/1 shipped");
      east.follow("concord backup status --wait=1m");

      east.loseDisks("e1", "e2", "e3");
      try (var runbook = new Runbook("Lost cluster", east.environment)) {
        runbook.set("CONFIG", east.configuration("e1"));
        runbook.step();
        runbook.step();
        assertThat(runbook.step()).contains("the saved users: root, standby");
        assertThat(runbook.step()).contains("shipped");
      }
    }
  }

  @Test
  void all_disks_are_replaced_in_turn_under_writes_to_a_sharded_keyspace() throws IOException {
    try (var east = new ProductionClusters(directory)) {
      east.setUpPrimary();
      east.follow("concord keyspace create shop --shards=8");
      var acknowledged = new ConcurrentLinkedQueue<String>();
      var done = new AtomicBoolean();
      try (var threads = Executors.newSingleThreadExecutor()) {
        var writer =
            threads.submit(() -> {
              for (int i = 0; !done.get(); i++) {
                var put = "concord --keyspace=shop --command-timeout=3s put k%d v".formatted(i);
                if (east.run(put + " --endpoints=" + ENDPOINTS).exit() == 0) {
                  acknowledged.add("k" + i);
                }
                LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
              }
            });
        try {
          var order = List.of("e3", "e2", "e1", "e3");
          for (int i = 0; i < 3; i++) {
            awaitWrites(acknowledged);
            east.loseDisks(order.get(i));
            try (var runbook = new Runbook("Lost member", east.environment)) {
              runbook.set("NEXT", order.get(i + 1));
              runbook.step();
            }
          }
          awaitWrites(acknowledged);
        } finally {
          done.set(true);
        }
        assertThat(writer).succeedsWithin(TestCluster.READY);
      }
      assertThat(east.run("concord --keyspace=shop get k --prefix --keys-only").succeeded().lines())
          .containsAll(acknowledged);
    }
  }

  private static void awaitWrites(Collection<String> acknowledged) {
    int wanted = acknowledged.size() + 10;
    Eventually.holds("writes succeed", TestCluster.READY, () -> acknowledged.size() >= wanted);
  }

  @Test
  void the_production_configuration_fails_over_to_its_standby() throws IOException {
    try (var clusters = new ProductionClusters(directory)) {
      clusters.setUpPrimary();
      clusters.setUpStandby();
      clusters.follow("concord keyspace create shop");
      clusters.follow("concord --keyspace=shop put order/1 paid");
      clusters.follow("concord standby verify --endpoints=https://10.0.2.1:2379");
      Stream.of("e1", "e2", "e3").forEach(clusters::stop);
      clusters.follow("export CONCORD_ENDPOINTS=https://10.0.2.1:2379");
      try (var runbook = new Runbook("Lost site", clusters.environment)) {
        assertThat(runbook.step()).contains("paid");
      }
    }
  }

  @Test
  void a_wrong_deletion_is_undone_in_both_ways() throws IOException {
    try (var cluster = cluster("east", 1).withUsers().found();
        var runbook = new Runbook("Wrong deletion", cluster)) {
      fill(cluster);
      cluster.ok("--keyspace=shop put order/2 queued");
      schedule(cluster);
      runbook.set("REPOSITORY", repository());
      runbook.set("FILE", directory.resolve("orders.jsonl"));
      runbook.set("BEFORE", Instant.now());
      cluster.ok("backup status --wait=1m");
      cluster.ok("--keyspace=shop del order/ --prefix");
      cluster.ok("--keyspace=shop put later 1");
      cluster.ok("--keyspace=shop put order/2 shipped");

      runbook.step();
      runbook.step();
      runbook.step();
      assertThat(cluster.ok(READ)).isEqualTo("paid");
      assertThat(cluster.ok("--keyspace=shop get later")).isNotEmpty();
      assertThat(cluster.ok("--keyspace=shop get order/2")).contains("shipped");
      runbook.step();
      assertThat(cluster.ok(READ)).isEqualTo("paid");
      assertThat(cluster.ok("--keyspace=shop get later")).isEmpty();
      runbook.step();
    }
  }

  @Test
  void a_wrong_deletion_is_undone_from_the_history() throws IOException {
    try (var cluster = cluster("east", 1).withUsers().found();
        var runbook = new Runbook("Wrong deletion without a backup", cluster)) {
      fill(cluster);
      var put = cluster.ok("--keyspace=shop put order/2 queued -w json");
      runbook.set("REVISION", find("\"revision\":(\\d+)", put));
      runbook.set("FILE", directory.resolve("orders.json"));
      cluster.ok("--keyspace=shop del order/ --prefix");
      cluster.ok("--keyspace=shop put order/2 shipped");

      runbook.step();
      assertThat(cluster.ok(READ)).isEqualTo("paid");
      assertThat(cluster.ok("--keyspace=shop get order/2")).contains("shipped");
    }
  }

  @Test
  void a_lost_member_is_replaced_and_a_lost_quorum_is_recovered() throws IOException {
    try (var cluster = cluster("east", 4).withUsers().found(3)) {
      fill(cluster);
      schedule(cluster);
      cluster.member(2).stop();
      try (var runbook = new Runbook("Lost member without join", cluster)) {
        var finding = runbook.step();
        assertThat(finding).contains("recovery.md#lost-member");
        runbook.set("ID", find("member replace (\\w+)", finding));
        runbook.set("NEXT", "n1");
        runbook.set("PEER_URL", cluster.peerUrl(3));
        var members = find("INITIAL_CLUSTER=\"(.*)\"", runbook.step());
        cluster.startInProcess(
            3, "--initial-cluster=" + members, "--initial-cluster-state=existing");
        runbook.step();
      }

      var id = Long.toHexString(((InProcessServer) cluster.member(0)).cluster());
      cluster.member(1).stop();
      cluster.member(3).stop();
      Eventually.until(
          () -> cluster.run("doctor --command-timeout=1s"),
          ran -> (ran.out() + ran.err()).contains("recovery.md#lost-quorum"));
      try (var runbook = new Runbook("Lost quorum", cluster)) {
        runbook.set("REPOSITORY", repository());
        runbook.set("DATA", cluster.dataDirectory(0));
        runbook.set("CLUSTER", id);
        cluster.member(0).stop();
        runbook.step();
        runbook.step();
        runbook.step();
        cluster.restart(0);
        runbook.step();
      }
      cluster.ok("--keyspace=shop put order/2 paid");
    }
  }

  @Test
  void the_writes_that_an_older_disk_lacks_return() throws IOException {
    try (var cluster = cluster("east", 1).withUsers().found();
        var runbook = new Runbook("Lost writes", cluster)) {
      fill(cluster);
      schedule(cluster);
      var data = cluster.dataDirectory(0);
      var older = directory.resolve("older");
      cluster.member(0).stop();
      try (var paths = Files.walk(data)) {
        for (var path : paths.toList()) {
          Files.copy(path, older.resolve(data.relativize(path)));
        }
      }
      cluster.restart(0);
      cluster.member(0).awaitReady(TestCluster.READY);
      cluster.ok("--keyspace=shop put order/1 shipped");
      cluster.ok("user delete web");
      cluster.ok("backup status --wait=1m");
      cluster.member(0).stop();
      TestCluster.delete(data);
      Files.move(older, data);
      cluster.restart(0);
      cluster.member(0).awaitReady(TestCluster.READY);

      var finding =
          Eventually.until(
              () -> cluster.run("doctor"), ran -> ran.out().contains("recovery.md#lost-writes"));
      runbook.set("REPOSITORY", repository());
      runbook.set("ID", find("The backup (\\S+) may have", finding.out()));
      runbook.step();
      runbook.step();
      assertThat(cluster.ok(READ)).isEqualTo("shipped");
      assertThat(cluster.ok("user list")).doesNotContain("web");
    }
  }

  @Test
  void a_lost_cluster_returns_with_its_users_and_its_schedule() throws IOException {
    try (var lost = cluster("lost", 1).withUsers().found()) {
      fill(lost);
      schedule(lost);
      try (var runbook = new Runbook("Lost cluster", lost)) {
        runbook.set("REPOSITORY", repository());
        lost.member(0).stop();
        TestCluster.delete(lost.dataDirectory(0));
        runbook.step();
        lost.restart(0);
        lost.member(0).awaitReady(TestCluster.READY);
        runbook.skip();
        assertThat(runbook.step()).contains("the saved users: root, web");
        runbook.step();
      }
      assertThat(lost.refused("--user=web:w get k")).contains("permission denied");
    }
  }

  @Test
  void the_standby_takes_over_from_a_lost_site() throws IOException {
    try (var east = cluster("east", 1).withUsers();
        var west = cluster("west", 1).withUsers();
        var runbook = new Runbook("Lost site", west)) {
      startPaired(east, "west", west);
      east.ok("standby detach --both-writable --yes");
      east.ok("user add root:" + TestCluster.PASSWORD);
      east.ok("auth enable");
      fill(east);
      startPaired(west, "east", east);
      west.ok("standby follow east");
      Eventually.until(() -> west.run("standby verify"), ran -> ran.exit() == 0);

      east.member(0).stop();
      Eventually.until(
          () -> west.run("doctor"), ran -> ran.out().contains("recovery.md#lost-site"));
      runbook.step();
      west.ok("--keyspace=shop put order/2 paid");
    }
  }

  private static void startPaired(TestCluster cluster, String peerName, TestCluster peer) {
    cluster
        .startInProcess(
            0,
            cluster.all(),
            "--peer-cluster=" + peerName + "=" + peer.url(0),
            "--peer-cluster-user=root:" + TestCluster.PASSWORD,
            "--peer-cluster-ca-file=" + peer.certificates().file("authority.pem"),
            "--peer-cluster-cert-file=" + peer.certificates().file("client.pem"),
            "--peer-cluster-key-file=" + peer.certificates().file("client.key"))
        .awaitReady(TestCluster.READY);
  }
}

package io.concordkv.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.Load;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.testkit.Repetitions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Kills the leader under load, repeatedly.
@Tag("smoke")
final class LeaderKillIT {
  /// Use `-Dkills=100` for measurements.
  private static final int KILLS = Integer.getInteger("kills", 1);

  private static final int MORE_KILLS = Repetitions.of(2, 5);

  @Test
  void no_acknowledged_write_is_lost_when_leaders_are_killed() {
    killLeaders(KILLS);
  }

  @Tag("long")
  @Test
  void no_acknowledged_write_is_lost_when_more_leaders_are_killed() {
    killLeaders(MORE_KILLS);
  }

  private static void killLeaders(int kills) {
    var outages = new ArrayList<Duration>();
    try (var cluster = TestCluster.start("leader-kill", 3);
        var client = cluster.client(Duration.ofSeconds(30))) {
      var load = new Load(cluster);
      try (load) {
        load.awaitAcknowledged(200);
        for (var i = 0; i < kills; i++) {
          outages.add(killLeader(cluster, client, load));
        }
      }
      assertThat(load.wrong(client)).isEmpty();
      var hashes = hashes(cluster, client);
      assertThat(hashes).hasSize(3).containsOnly(hashes.getFirst());
      report(outages, load.acknowledged());
    }
  }

  /// Returns the time until a write that began after the kill was acknowledged.
  private static Duration killLeader(TestCluster cluster, ConcordClient client, Load load) {
    Eventually.holds(
        "somebody leads", Duration.ofSeconds(30), () -> cluster.leader(client).isPresent());
    var leader = cluster.leader(client).orElse(0);
    cluster.kill(leader);
    var killed = System.nanoTime();
    var outage =
        Eventually.holds("a new leader serves", TestCluster.READY, () -> load.servedSince(killed));
    cluster.restart(leader);
    cluster.server(leader).awaitReady(TestCluster.READY);
    var committed = committed(cluster, client, (leader + 1) % cluster.size());
    Eventually.holds(
        "the restarted node catches up",
        Duration.ofSeconds(60),
        () -> applied(cluster, client, leader) >= committed);
    return outage;
  }

  private static long committed(TestCluster cluster, ConcordClient client, int index) {
    return client.maintenance().status(cluster.endpoint(index)).getRaftIndex();
  }

  private static long applied(TestCluster cluster, ConcordClient client, int index) {
    try {
      return client.maintenance().status(cluster.endpoint(index)).getRaftAppliedIndex();
    } catch (ClientException notYet) {
      return -1;
    }
  }

  /// Returns the hashes of all members at one revision.
  static List<Integer> hashes(TestCluster cluster, ConcordClient client) {
    return hashes(cluster, client, IntStream.range(0, cluster.size()).boxed().toList());
  }

  /// Returns the hashes of some members at one revision.
  static List<Integer> hashes(TestCluster cluster, ConcordClient client, List<Integer> members) {
    var revision = client.kv().put("end", "of load").getHeader().getRevision();
    var hashes = new ArrayList<Integer>();
    for (var member : members) {
      var endpoint = cluster.endpoint(member);
      Eventually.holds(
          endpoint + " has revision " + revision,
          Duration.ofSeconds(60),
          () -> client.maintenance().status(endpoint).getHeader().getRevision() >= revision);
      hashes.add(client.maintenance().hashKv(endpoint, revision).getHash());
    }
    return hashes;
  }

  private static void report(List<Duration> outages, int acknowledged) {
    var millis = outages.stream().map(Duration::toMillis).sorted().toList();
    System.out.printf(
        Locale.ROOT,
        "| leader kills | median, ms | p99, ms | longest, ms | acknowledged writes |%n"
            + "|---:|---:|---:|---:|---:|%n"
            + "| %d | %,d | %,d | %,d | %,d |%n",
        millis.size(),
        millis.get(millis.size() / 2),
        millis.get(Math.ceilDiv(millis.size() * 99, 100) - 1),
        millis.getLast(),
        acknowledged);
  }
}

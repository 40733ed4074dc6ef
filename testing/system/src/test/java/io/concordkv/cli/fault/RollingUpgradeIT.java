package io.concordkv.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Load;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Watcher;
import io.concordkv.proto.v1.CreateSeriesRequest;
import io.concordkv.proto.v1.SeriesSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Replaces the members of a cluster one after the other while clients use it.
///
/// `-Dconcord.old=DIRECTORY` names a built checkout or an installation of an earlier release, in
/// which the cluster starts. Without it, the members are only restarted.
@Tag("long")
final class RollingUpgradeIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final int WRITES = 100;

  private static TestCluster start() {
    var old = System.getProperty("concord.old", "");
    return old.isEmpty()
        ? TestCluster.start("upgrade", 3)
        : TestCluster.of("upgrade", 3).withLauncher(Path.of(old, "bin/concord")).found();
  }

  private static ConcordClient keyspace(TestCluster cluster) {
    return ConcordClient.open(
        ClientOptions.of(cluster.endpoint(0).toString(), cluster.endpoint(1).toString())
            .withCallTimeout(PATIENCE)
            .withKeyspace("team"));
  }

  /// Returns false if the release of the members has no keyspaces.
  private static boolean hasKeyspace(ConcordClient client) {
    try {
      return client.keyspaces().create("team").getName().equals("team");
    } catch (ClientException _) {
      return false;
    }
  }

  @Test
  void acknowledged_writes_events_and_leases_survive_the_replacement_of_all_members()
      throws InterruptedException {
    try (var cluster = start();
        var client = cluster.client(PATIENCE);
        var lease = client.lease().open(Duration.ofSeconds(60));
        var watcher = client.watch().prefix("load/")) {
      boolean keyspaces = hasKeyspace(client);
      try (var team = keyspace(cluster);
          var load = new Load(cluster)) {
        for (int member = 0; member < cluster.size(); member++) {
          load.awaitAcknowledged(load.acknowledged() + WRITES);
          if (keyspaces) {
            team.kv().put("before-" + member, "v");
          }
          assertThat(cluster.server(member).terminate(PATIENCE)).isIn(0, 143);
          cluster.restart(member);
          cluster.server(member).awaitReady(TestCluster.READY);
        }
        load.awaitAcknowledged(load.acknowledged() + WRITES);
        load.close();

        assertThat(load.wrong(client)).isEmpty();
        assertThat(events(watcher, client.kv().put("load/end", "").getHeader().getRevision()))
            .hasSizeGreaterThan(load.acknowledged());
        assertThat(lease.alive()).isTrue();
        assertThat(
                IntStream.range(0, cluster.size())
                    .map(i -> client.maintenance().hashKv(cluster.endpoint(i), 0).getHash())
                    .distinct())
            .hasSize(1);
        if (keyspaces) {
          assertThat(team.kv().scanPrefix("before-")).hasSize(cluster.size());
        }
      }
    }
  }

  /// The earlier release must have time series, but no partitions.
  @Test
  void series_get_partitions_only_when_all_members_can_read_them() {
    try (var cluster = start();
        var root = cluster.client(PATIENCE)) {
      int points = 0;
      for (int member = 0; member < cluster.size(); member++) {
        assertThat(cluster.server(member).terminate(PATIENCE)).isIn(0, 143);
        cluster.restart(member);
        cluster.server(member).awaitReady(TestCluster.READY);
        var made =
            root.series()
                .create(
                    CreateSeriesRequest.newBuilder()
                        .setName("m" + member)
                        .setSettings(SeriesSettings.newBuilder().setPackAfterMillis(1000))
                        .build());
        assertThat(made.getSettings().getPartitions() > 0)
            .isEqualTo(
                member == cluster.size() - 1 || System.getProperty("concord.old", "").isEmpty());
        for (int at = 0; at < cluster.size(); at++) {
          try (var client =
              ConcordClient.open(
                  ClientOptions.of(cluster.endpoint(at).toString())
                      .withCallTimeout(PATIENCE)
                      .withKeyspace("m0"))) {
            client.series().append("a", Map.of(), Instant.ofEpochMilli(points++), 1);
            assertThat(
                    client
                        .series()
                        .range("a", Instant.EPOCH, Instant.now())
                        .getFirst()
                        .getTimesCount())
                .isEqualTo(points);
          }
        }
      }
    }
  }

  /// The keys of all events up to a revision.
  private static Set<String> events(Watcher watcher, long revision) throws InterruptedException {
    var keys = new TreeSet<String>();
    long seen = 0;
    while (seen < revision) {
      var response = watcher.poll(PATIENCE);
      if (response == null) {
        throw new AssertionError("no event after revision " + seen + " of " + revision);
      }
      for (var event : response.getEventsList()) {
        keys.add(event.getKv().getKey().toStringUtf8());
        seen = event.getKv().getModRevision();
      }
    }
    return keys;
  }
}

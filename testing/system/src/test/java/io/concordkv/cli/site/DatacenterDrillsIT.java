package io.concordkv.cli.site;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.client.ConcordClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Five server processes in two datacenters and a third place, 80 ms apart.
@Tag("long")
final class DatacenterDrillsIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void the_drills_of_the_manual_work() throws IOException {
    try (var trial = new Trial(directory)) {
      trial.follow("Lose a datacenter");
    }
  }

  /// Prints the figures of a stretched cluster.
  @Test
  void no_acknowledged_write_is_lost_with_a_datacenter() throws IOException {
    try (var trial = new Trial(directory)) {
      trial.expect("concord cluster start --datacenters=2");
      trial.expect("concord --endpoints=$EAST keyspace alter default --leader-in=east");
      trial.expect("concord --endpoints=$EAST keyspace create orders --shards=4 --leader-in=east");
      try (var east = ConcordClient.open(trial.options("EAST").withKeyspace("orders"));
          var west = ConcordClient.open(trial.options("WEST").withKeyspace("orders"));
          var cluster = ConcordClient.open(trial.options("WEST"))) {
        Eventually.holds(
            "east leads all shards, and none needs it",
            Trial.PATIENCE,
            () -> {
              var site = cluster.placement().datacenters().getFirst();
              return site.getLeaders() == 5 && site.getDependentKeyspacesCount() == 0;
            });
        printMedian("put at the leader", 100, () -> east.kv().put("k", "v"));
        printMedian("linearizable read in the other site", 20, () -> west.kv().get("k"));
        printMedian(
            "bounded read in the other site", 500, () -> west.kv().get("k", Duration.ofSeconds(5)));
        var acknowledged = new ConcurrentLinkedQueue<String>();
        var writer =
            CompletableFuture.runAsync(
                () -> {
                  while (Trial.succeeds(() -> east.kv().put("w" + acknowledged.size(), "v"))) {
                    acknowledged.add("w" + acknowledged.size());
                  }
                },
                Thread::startVirtualThread);
        Eventually.holds("writes run", Trial.PATIENCE, () -> acknowledged.size() > 20);
        trial.expect("concord cluster cut east");
        trial.kill("EAST");
        var pause =
            Eventually.holds(
                "all shards serve",
                Trial.PATIENCE,
                () ->
                    Trial.succeeds(() -> {
                      cluster.kv().withCallTimeout(Duration.ofSeconds(1)).put("after", "v");
                      west.kv().withCallTimeout(Duration.ofSeconds(2)).deletePrefix("k");
                    }));
        System.out.println(
            "all keyspaces serve after the loss of a site: " + pause.toMillis() + " ms");
        writer.join();
        assertThat(acknowledged).allMatch(key -> west.kv().get(key).isPresent());
      }
    }
  }

  private static void printMedian(String name, int count, Runnable call) {
    var nanos =
        LongStream.range(0, count)
            .map(_ -> {
              long start = System.nanoTime();
              call.run();
              return System.nanoTime() - start;
            })
            .sorted()
            .toArray();
    System.out.printf(Locale.ROOT, "%s: median %.1f ms%n", name, nanos[count / 2] / 1e6);
  }
}

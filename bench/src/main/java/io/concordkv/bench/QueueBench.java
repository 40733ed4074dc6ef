package io.concordkv.bench;

import io.concordkv.bench.process.ServerCpu;
import io.concordkv.bench.report.TablePrinter;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.map.Codec;
import io.concordkv.embedded.map.StoredMap;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.IntStream;

/// Measures maps of an embedded store as queues, while the number of removed entries grows.
final class QueueBench {
  private static final int LENGTH = 10;
  private static final int ROUNDS = 6;
  private static final int REMOVALS_PER_ROUND = 100_000;

  private QueueBench() {}

  public static void main(String[] arguments) throws IOException {
    var table = new TablePrinter(System.out);
    var directory = BenchCluster.directory("queues");
    var options = Options.DEFAULT.withDurability(Durability.interval(Duration.ofSeconds(1)));
    for (var engine : List.of("lsm", "bplustree")) {
      for (int queues : List.of(1, 1000)) {
        BenchCluster.deleteTree(directory);
        table.text("engine", engine).count("queues", queues);
        try (var db = ConcordDb.open(directory, options.withEngine(engine))) {
          measure(
              table,
              IntStream.range(0, queues)
                  .mapToObj(i -> StoredMap.of(db, "queue" + i, Codec.LONG, Codec.LONG))
                  .toList());
        }
        table.endRow();
      }
    }
  }

  private static void measure(TablePrinter table, List<StoredMap<Long, Long>> queues) {
    for (long job = 0; job < LENGTH; job++) {
      for (var queue : queues) {
        queue.set(job, job);
      }
    }
    for (long round = 0; round < ROUNDS; round++) {
      long start = cpuMicros();
      for (int i = 0; i < REMOVALS_PER_ROUND; i++) {
        var queue = queues.get(i % queues.size());
        long head = (round * REMOVALS_PER_ROUND + i) / queues.size();
        queue.set(head + LENGTH, head);
        if (Objects.requireNonNull(queue.pollFirstEntry()).getKey() != head) {
          throw new IllegalStateException("a queue has lost the job " + head);
        }
      }
      var removals = String.format(Locale.ROOT, "%,d", (round + 1) * REMOVALS_PER_ROUND);
      table.count(removals, (cpuMicros() - start) / REMOVALS_PER_ROUND);
    }
  }

  private static long cpuMicros() {
    return ServerCpu.micros(List.of(ProcessHandle.current().pid()));
  }
}

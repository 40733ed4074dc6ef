package io.concordkv.embedded.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Clock;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.store.WriteStalls;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.OperationMetrics;
import io.concordkv.storage.engine.Order;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Counts and timings of the calls of a store.
final class CallMetersTest {
  @TempDir Path directory;

  @Test
  void the_calls_of_all_threads_are_counted() throws InterruptedException {
    try (var db = ConcordDb.open(directory, Options.DEFAULT)) {
      var threads = new ArrayList<Thread>();
      for (int i = 0; i < 4; i++) {
        var key = Bytes.of("key-" + i);
        threads.add(
            Thread.ofPlatform()
                .start(() -> {
                  for (int j = 0; j < 100; j++) {
                    db.put(key, Bytes.of("" + j));
                    assertThat(db.get(key)).isEqualTo(Bytes.of("" + j));
                  }
                }));
      }
      for (var thread : threads) {
        thread.join();
      }
      db.transact(Isolation.SERIALIZABLE, tx -> tx.update(Bytes.of("a"), _ -> Bytes.of("1")));
      db.scan(KeyRange.ALL, Order.ASCENDING).close();
      var keys = List.of(Bytes.of("key-1"), Bytes.of("none"), Bytes.of("a"));
      assertThat(db.getAll(keys)).containsExactly(Bytes.of("99"), null, Bytes.of("1"));

      var operations = new TreeMap<String, OperationMetrics>();
      db.metrics().operations().forEach(each -> operations.put(each.operation(), each));
      assertThat(operations).containsOnlyKeys("get", "getAll", "scan", "write", "commit", "stall");
      assertThat(of(operations, "get").count()).isEqualTo(400);
      assertThat(of(operations, "write").count()).isEqualTo(400);
      assertThat(of(operations, "write").p50Nanos()).isPositive();
      assertThat(of(operations, "write").maxNanos())
          .isGreaterThanOrEqualTo(of(operations, "write").p50Nanos());
      for (var once : List.of("getAll", "scan", "commit")) {
        assertThat(of(operations, once).count()).as(once).isEqualTo(1);
        assertThat(of(operations, once).maxNanos()).as(once).isPositive();
      }
      assertThat(of(operations, "stall").count()).isZero();
    }
  }

  private static OperationMetrics of(Map<String, OperationMetrics> operations, String name) {
    return Objects.requireNonNull(operations.get(name));
  }

  @Test
  void a_stall_lasts_until_the_next_write() {
    var clock = new SetClock();
    var stalls = new WriteStalls(clock);
    assertThat(stalls.delay(false, 5)).isEqualTo(Duration.ofNanos(5));
    for (int i = 0; i < 3; i++) {
      assertThat(stalls.delay(true, 5)).isEqualTo(Duration.ofMillis(1));
      clock.now += 1_000_000;
    }
    assertThat(stalls.metrics().count()).isZero();
    assertThat(stalls.delay(false, 0)).isZero();
    assertThat(stalls.metrics().count()).isEqualTo(1);
    assertThat(stalls.metrics().maxNanos()).isEqualTo(3_000_000);
  }

  private static final class SetClock implements Clock {
    private long now;

    @Override
    public long nanos() {
      return now;
    }

    @Override
    public Instant wall() {
      return Instant.EPOCH;
    }
  }
}

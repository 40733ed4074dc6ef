package io.concordkv.storage.engine.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A writer as fast as the engine permits, beside workers that need 200 ms for each MiB.
final class IntervalPaceTest {
  private static final int BATCHES_PER_INTERVAL = 32;

  private int batches;

  @ParameterizedTest
  @CsvSource({"100000000", "2500000"})
  void slow_merges_never_stop_a_writer(long memoryBytes) {
    var simulation = new Simulation(1).withoutFaultSites();
    var env = simulation.env("n");
    env.slowWork(400_000_000);
    var random = new SplittableRandom(1);
    var options = LsmOptions.of(Map.of("memtable-bytes", "2MiB", "compression", "none"));
    try (var engine = LsmEngine.openDeterministic(env, "engine", options)) {
      LongSupplier room = () -> Math.max(0, memoryBytes - engine.sizes().memory());
      engine
          .pace()
          .follow(() -> (double) (batches % BATCHES_PER_INTERVAL) / BATCHES_PER_INTERVAL, room);
      while (batches < 24 * BATCHES_PER_INTERVAL) {
        var batch = new WriteBatch();
        for (int i = 0; i < 16; i++) {
          batch.put(Bytes.of("k" + random.nextLong()), Bytes.wrap(new byte[2000]));
        }
        engine.write(batch.mark(batches + 1L));
        if (++batches % BATCHES_PER_INTERVAL == 0) {
          engine.rotateMemtable();
        }
        assertThat(engine.stalled()).as("stalled after %d batches", batches).isFalse();
        if (room.getAsLong() == 0) {
          assertThat(new LsmGarbage(engine).replacedBytes())
              .as("merges that a writer waits for")
              .isZero();
          simulation.runUntil(() -> room.getAsLong() > 0, Duration.ofMinutes(1));
        }
        simulation.runFor(Duration.ofNanos(100_000 + engine.writeDelayNanos()));
      }
      assertThat(engine.metrics().work().rewrittenBytes()).isGreaterThan(30 << 20);
    }
  }
}

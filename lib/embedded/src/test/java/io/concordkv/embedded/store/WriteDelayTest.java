package io.concordkv.embedded.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.lock.PendingCommit;
import io.concordkv.storage.engine.WriteBatch;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// A store whose engine cannot keep up with the writes.
final class WriteDelayTest {
  private static final int COMMITS = 20_000;
  private static final Options OPTIONS =
      Options.DEFAULT
          .withDurability(Durability.interval(Duration.ofMillis(20)))
          .withSetting("memtable-bytes", "65536")
          .withSetting("table-bytes", "65536")
          .withSetting("level1-bytes", "262144");

  private final StoreWorld world = new StoreWorld(3, OPTIONS);
  private long submitted;
  private long answered;
  private long slowestNanos;

  /// Submits the next write after each reply.
  private void submitNext() {
    if (submitted == COMMITS) {
      return;
    }
    var key = Bytes.of("key-%06d".formatted(submitted++ * 7919 % 100_000));
    long asked = world.simulation.nanos();
    world.submit(
        new WriteBatch().put(key, Bytes.wrap(new byte[500])),
        PendingCommit.ValidationSet.NONE,
        outcome -> {
          assertThat(outcome).isInstanceOf(PendingCommit.Outcome.Done.class);
          answered++;
          slowestNanos = Math.max(slowestNanos, world.simulation.nanos() - asked);
          submitNext();
        });
  }

  @Test
  void writes_are_delayed_but_not_stopped() {
    // Tiny steps would make the background work much slower.
    world.simulation.withoutFaultSites();
    assertThat(world.open(_ -> {})).isTrue();
    for (int writer = 0; writer < 8; writer++) {
      submitNext();
    }
    assertThat(world.simulation.runUntil(() -> answered == COMMITS, Duration.ofMinutes(10)))
        .isTrue();
    var metrics = world.store().engine().metrics();
    assertThat(metrics.work().delays().count()).isPositive();
    assertThat(metrics.stalledWrites()).isZero();
    assertThat(slowestNanos).isLessThan(Duration.ofMillis(100).toNanos());
  }
}

package io.concordkv.edge.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.CircuitBreaker;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class MemoryMonitorTest {
  private static final long PERCENT = 10 << 20;

  private final MemoryBudget budget = MemoryBudget.ofHeap(100 * PERCENT);
  private final CircuitBreaker breaker = budget.breaker();
  private final MemoryAccount answers = budget.account(MemoryUse.ANSWERS, "default");
  private long live;
  private long garbage;
  private long direct;
  private int collections;
  private long nanos;
  private final MemoryMonitor monitor = new MemoryMonitor(budget, new Jvm(), () -> nanos);

  private final class Jvm implements MemoryMonitor.Gauges {
    @Override
    public long heapLimitBytes() {
      return 100 * PERCENT;
    }

    @Override
    public long occupiedBytes() {
      return (live + garbage) * PERCENT;
    }

    @Override
    public long liveBytes(long enoughBytes) {
      collections++;
      return live * PERCENT;
    }

    @Override
    public long directLimitBytes() {
      return 100 * PERCENT;
    }

    @Override
    public long directBytes() {
      return direct * PERCENT;
    }
  }

  private void pass(int seconds) {
    for (long end = nanos + Duration.ofSeconds(seconds).toNanos(); nanos < end; ) {
      nanos += monitor.check().toNanos();
    }
  }

  private void read(long percent) {
    var reservation = answers.open();
    reservation.charge(percent * PERCENT);
    reservation.cancelWith(_ -> reservation.close());
  }

  @Test
  void garbage_limits_nothing_and_costs_few_collections() {
    live = 10;
    garbage = 30;
    pass(60);
    assertThat(collections).isZero();
    garbage = 70;
    pass(300);
    assertThat(collections).isBetween(1, 20);
    garbage = 85;
    pass(1);
    assertThat(breaker.isLimiting()).isFalse();
    assertThat(breaker.trips()).isZero();
  }

  @Test
  void live_data_limits_large_calls_and_then_trips_the_breaker() {
    live = 75;
    pass(100);
    assertThat(answers.exceedsRealMemory(9 * PERCENT)).isFalse();
    assertThat(answers.exceedsRealMemory(11 * PERCENT)).isTrue();
    read(7);
    read(1);
    live = 86;
    var _ = monitor.check();
    assertThat(breaker.isTripped()).isTrue();
    assertThat(answers.heldBytes()).as("the smaller read").isEqualTo(PERCENT);

    live = 82;
    pass(10);
    assertThat(breaker.isTripped()).isTrue();
    live = 79;
    pass(3);
    assertThat(breaker.isTripped()).isFalse();
    live = 20;
    pass(1);
    assertThat(breaker.isLimiting()).isFalse();
    assertThat(breaker.trips()).isOne();
  }

  @Test
  void a_long_read_waits_for_a_measurement_of_a_crowded_heap_that_has_grown() {
    read(2);
    for (live = 20; !breaker.isTripped(); live++) {
      monitor.checkGrowth();
      assertThat(live).isLessThan(90);
    }
    assertThat(collections).isLessThan(8);
    assertThat(answers.heldBytes()).isZero();
  }

  @Test
  void small_streams_end_only_while_a_tripped_heap_still_grows() {
    var stream = answers.open();
    stream.charge(1000);
    stream.cancelWith(_ -> stream.close());
    live = 88;
    pass(10);
    assertThat(stream.bytes()).isPositive();
    live = 92;
    pass(1);
    assertThat(stream.bytes()).isZero();
    var later = answers.open();
    later.charge(1000);
    later.cancelWith(_ -> later.close());
    pass(10);
    assertThat(later.bytes()).isPositive();
  }

  @Test
  void direct_memory_trips_the_breaker_only_while_it_grows() {
    read(10);
    read(1);
    direct = 84;
    pass(1);
    assertThat(breaker.isTripped()).isFalse();
    direct = 86;
    pass(4);
    assertThat(breaker.isTripped()).isTrue();
    assertThat(answers.heldBytes()).isEqualTo(PERCENT);
    pass(2);
    assertThat(breaker.isLimiting()).isFalse();
  }
}

package io.concordkv.edge.memory;

import io.concordkv.base.budget.CircuitBreaker;
import io.concordkv.base.budget.MemoryBudget;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reports the real memory of the process to the [CircuitBreaker] of its budget. Only a server that
/// has its JVM to itself may run it.
///
/// 1. The occupancy of the heap is cheap to read, but includes garbage. It only decides whether to
///    measure the live data, which takes a collection.
/// 2. Live data above 85 % of the heap trips the breaker, until it is below 80 %. Below that, large
///    calls get the rest up to 85 %.
/// 3. If it still grows beyond 90 %, the reservations do not show the cause. All reads and streams
///    are then cancelled, also small ones.
/// 4. Direct memory above 85 % of its limit trips the breaker while it grows. Pools keep their free
///    buffers, so a constant size is no danger.
public final class MemoryMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryMonitor.class);

  private static final int TRIP_PERCENT = 85;
  private static final int RESET_PERCENT = 80;
  private static final int CRITICAL_PERCENT = 90;

  /// The growth of a crowded heap that needs a new measurement at once.
  private static final int STEP_PERCENT = 3;

  private static final Duration CALM_CHECK = Duration.ofMillis(100);
  private static final Duration ALERT_CHECK = Duration.ofMillis(20);

  /// The pause between measurements doubles, since each costs a collection.
  private static final long FIRST_PAUSE_NANOS = Duration.ofMillis(250).toNanos();

  private static final long TRIPPED_PAUSE_NANOS = Duration.ofSeconds(2).toNanos();
  private static final long LONGEST_PAUSE_NANOS = Duration.ofSeconds(30).toNanos();

  /// A pause is at least this many times as long as its measurement.
  private static final int PAUSE_FACTOR = 4;

  private static final long DIRECT_CALM_NANOS = Duration.ofSeconds(5).toNanos();

  /// The memory of a JVM.
  interface Gauges {
    long heapLimitBytes();

    /// The objects that have survived a collection: an upper bound of the long-lived data.
    long occupiedBytes();

    /// Collects garbage, and returns the live data. It may stop at `enoughBytes`.
    long liveBytes(long enoughBytes);

    long directLimitBytes();

    long directBytes();
  }

  private final MemoryBudget budget;
  private final CircuitBreaker breaker;
  private final Gauges jvm;
  private final LongSupplier nanos;
  private final long tripBytes;
  private final long resetBytes;

  /// Whether the live data exceeded the limit at the last measurement.
  private boolean heapFull;

  /// The live data at that measurement, or 0 if it was harmless.
  private long liveBytes;

  /// The least pause before the next measurement. It doubles while measurements follow each other.
  private long pauseNanos = FIRST_PAUSE_NANOS;

  /// The earliest time of the next measurement.
  private long nextNanos;

  /// The occupancy above which a measurement cannot wait.
  private volatile long urgentBytes;

  /// The earliest such measurement of the monitor's own thread.
  private long urgentNanos;

  /// The direct memory at the last check.
  private long directBytes;

  /// The time until which the direct memory counts as full.
  private long directFullUntilNanos;

  MemoryMonitor(MemoryBudget budget, Gauges jvm, LongSupplier nanos) {
    this.budget = budget;
    this.jvm = jvm;
    this.nanos = nanos;
    breaker = budget.breaker();
    tripBytes = percent(TRIP_PERCENT);
    resetBytes = percent(RESET_PERCENT);
    urgentBytes = urgentBytes(0);
    nextNanos = nanos.getAsLong();
    urgentNanos = nextNanos;
    directFullUntilNanos = nextNanos;
  }

  /// Starts a thread that watches the memory until the process ends.
  public static void start(MemoryBudget budget) {
    var _ = Thread.ofPlatform().daemon().name("memory-monitor").start(() -> watch(budget));
  }

  private static void watch(MemoryBudget budget) {
    var monitor = new MemoryMonitor(budget, new JvmMemory(), System::nanoTime);
    budget.breaker().monitorWith(monitor::checkGrowth);
    try {
      while (true) {
        Thread.sleep(monitor.check());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Measures the memory at once if a crowded heap has grown, and blocks for that. See
  /// [CircuitBreaker#checkGrowth()].
  void checkGrowth() {
    if (jvm.occupiedBytes() > Math.max(urgentBytes, harmlessBytes())) {
      var _ = check(true);
    }
  }

  /// Returns the time until the next check.
  Duration check() {
    return check(false);
  }

  private synchronized Duration check(boolean forRead) {
    long occupied = jvm.occupiedBytes();
    long before = liveBytes;
    boolean measured = checkHeap(occupied, forRead);
    long excess = measured && heapFull ? liveBytes - resetBytes : 0;
    excess = Math.max(excess, checkDirect());
    if (heapFull || nanos.getAsLong() - directFullUntilNanos < 0) {
      trip(excess, liveBytes > Math.max(percent(CRITICAL_PERCENT), before + percent(1)));
    } else if (measured || breaker.isTripped()) {
      if (breaker.isTripped()) {
        LOG.info("the circuit breaker admits large calls again {}", sizes());
      }
      breaker.allow(tripBytes - Math.min(liveBytes, occupied));
    }
    boolean calm = occupied < jvm.heapLimitBytes() / 2 && directBytes < jvm.directLimitBytes() / 2;
    return calm ? CALM_CHECK : ALERT_CHECK;
  }

  /// Returns whether it has a new size of the live data.
  private boolean checkHeap(long occupied, boolean forRead) {
    long harmless = harmlessBytes();
    long start = nanos.getAsLong();
    boolean urgent =
        occupied > urgentBytes && (forRead || (occupied > tripBytes && start - urgentNanos >= 0));
    if (occupied <= harmless) {
      heapFull = false;
      liveBytes = 0;
      urgentBytes = urgentBytes(0);
      return breaker.isLimiting();
    } else if (!urgent && start - nextNanos < 0) {
      return false;
    }
    long live = jvm.liveBytes(harmless);
    liveBytes = live <= harmless ? 0 : live;
    urgentBytes = urgentBytes(live);
    boolean wasFull = heapFull;
    heapFull = live > (wasFull ? resetBytes : tripBytes);
    long end = nanos.getAsLong();
    pauseNanos =
        heapFull != wasFull
            ? FIRST_PAUSE_NANOS
            : Math.min(2 * pauseNanos, heapFull ? TRIPPED_PAUSE_NANOS : LONGEST_PAUSE_NANOS);
    nextNanos = end + Math.max(pauseNanos, PAUSE_FACTOR * (end - start));
    urgentNanos = end + (end - start);
    return true;
  }

  /// Up to this size, the heap has room for all that the budget can still hand out.
  private long harmlessBytes() {
    return Math.clamp(tripBytes - budget.unusedBytes(), jvm.heapLimitBytes() / 2, resetBytes);
  }

  /// Half of the way from the measured size to a trip.
  private long urgentBytes(long live) {
    return Math.max(live + percent(STEP_PERCENT), (Math.max(live, percent(50)) + tripBytes) / 2);
  }

  private long percent(int ofHeap) {
    return jvm.heapLimitBytes() / 100 * ofHeap;
  }

  /// Returns the bytes to free.
  private long checkDirect() {
    long before = directBytes;
    directBytes = jvm.directBytes();
    long percent = jvm.directLimitBytes() / 100;
    if (directBytes <= before || directBytes <= percent * TRIP_PERCENT) {
      return 0;
    }
    directFullUntilNanos = nanos.getAsLong() + DIRECT_CALM_NANOS;
    return directBytes - percent * RESET_PERCENT;
  }

  private void trip(long excessBytes, boolean critical) {
    if (!breaker.isTripped()) {
      breaker.trip();
      LOG.warn(
          "the memory is nearly full, so the circuit breaker rejects large calls. Reduce the load,"
              + " or raise -Xmx in CONCORD_SERVER_JAVA_OPTS {}",
          sizes());
    }
    int cancelled =
        critical ? breaker.cancelAll() : excessBytes > 0 ? breaker.cancelLargest(excessBytes) : 0;
    if (cancelled > 0) {
      LOG.warn("the circuit breaker has cancelled reads and streams count={}", cancelled);
    }
  }

  private String sizes() {
    return "heap-bytes=%d heap-limit=%d direct-bytes=%d direct-limit=%d reserved-bytes=%d"
        .formatted(
            heapFull ? liveBytes : jvm.occupiedBytes(),
            jvm.heapLimitBytes(),
            directBytes,
            jvm.directLimitBytes(),
            budget.totalBytes() - budget.unusedBytes());
  }
}

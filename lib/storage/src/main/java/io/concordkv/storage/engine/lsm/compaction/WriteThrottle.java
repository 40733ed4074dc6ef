package io.concordkv.storage.engine.lsm.compaction;

import io.concordkv.base.env.Clock;
import io.concordkv.storage.engine.Latencies;
import io.concordkv.storage.engine.WriteWork;

/// Delays writers gradually while background work piles up, instead of stopping them suddenly.
///
/// Each written byte has a price in nanoseconds. It is 0 without pressure and grows exponentially
/// with it. So the pressure settles where writers are as fast as flushes and compactions, on any
/// machine. Idle time is not credited: a late writer owes nothing.
public final class WriteThrottle {
  /// The factor of the price, in nanoseconds per byte.
  private static final double NANOS = 1;

  /// The number of price updates while a memtable fills.
  private static final int PRICES = 1024;

  private static final double STEEPNESS = StrictMath.log(10_000);

  /// Shorter delays are carried over to the next write. Few writers wait for long instead of many
  /// for short, which keeps the 99.9th percentile low and saves wake-ups.
  private static final long LEAST_NANOS = 1_000_000;

  /// The longest delay of a write.
  private static final long MOST_NANOS = 20_000_000;

  /// The same while a flush interval is late. One write of a node is a batch of many clients.
  private static final long MOST_INTERVAL_NANOS = 1_000_000_000;

  private final Clock clock;
  private final long often;
  private final Latencies delays = new Latencies();

  /// The delay for each written byte, in nanoseconds, from the pressure of the compactions.
  private double price;

  /// The same from the late work of a flush interval.
  private double intervalPrice;

  /// The value of `written` at which the prices are computed again.
  private long nextPrice;

  /// The time until which writers must wait, or `Long.MIN_VALUE` if they need not.
  private long until = Long.MIN_VALUE;

  /// The size of all written batches.
  private long written;

  /// The size of all tables that flushes have written.
  private long recordFlush;

  /// The size of all tables that compactions have written.
  private long rewritten;

  public WriteThrottle(Clock clock, long memtableBytes) {
    this.clock = clock;
    often = memtableBytes / PRICES;
  }

  /// Whether the price is due for an update.
  public boolean isPriceStale() {
    return written >= nextPrice;
  }

  /// @param pressure from 0, no pending work, to 1, where writers should stop
  /// @param ofInterval the same for the work that ends with the next flush. It may exceed 1
  public void setPressure(double pressure, double ofInterval) {
    nextPrice = written + often;
    price = price(Math.min(pressure, 1));
    intervalPrice = price(ofInterval);
  }

  private static double price(double pressure) {
    return pressure <= 0 ? 0 : NANOS * StrictMath.expm1(STEEPNESS * pressure);
  }

  public void recordWrite(long bytes) {
    written += bytes;
    if (price > 0 || intervalPrice > 0) {
      long now = clock.nanos();
      long owed = Math.max(until, now) - now;
      until =
          now
              + Math.max(
                  Math.min(owed + (long) (price * bytes), MOST_NANOS),
                  Math.min(owed + (long) (intervalPrice * bytes), MOST_INTERVAL_NANOS));
      delays.add(until - now);
    }
  }

  public void recordFlush(long bytes) {
    recordFlush += bytes;
    if (intervalPrice > 0) {
      nextPrice = written;
      until = Math.min(until, clock.nanos() + MOST_NANOS);
    }
  }

  void recordCompaction(long bytes) {
    rewritten += bytes;
  }

  /// The delay for the next write, in nanoseconds.
  public long delayNanos() {
    if (until == Long.MIN_VALUE) {
      return 0;
    }
    long delay = until - clock.nanos();
    if (delay <= 0) {
      until = Long.MIN_VALUE;
    }
    return delay < LEAST_NANOS ? 0 : delay;
  }

  public long writtenBytes() {
    return written;
  }

  public WriteWork work() {
    return new WriteWork(written, recordFlush, rewritten, delays.metrics("delay"));
  }
}

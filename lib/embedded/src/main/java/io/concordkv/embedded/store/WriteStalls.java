package io.concordkv.embedded.store;

import io.concordkv.base.env.Clock;
import io.concordkv.storage.engine.Latencies;
import io.concordkv.storage.engine.OperationMetrics;
import java.time.Duration;

/// Determines the delay before the next group of commits, and measures the stalls of all writes.
///
/// Owned by the store's loop.
public final class WriteStalls {
  private static final Duration STEP = Duration.ofMillis(1);

  private final Clock clock;
  private final Latencies latencies = new Latencies();

  /// Whether writes are stopped.
  private boolean stalled;

  /// The start of the current stall.
  private long since;

  public WriteStalls(Clock clock) {
    this.clock = clock;
  }

  /// The delay before the next group; 0 if it can start.
  ///
  /// @param now whether no write can proceed
  /// @param delayNanos the delay that the engine asks for otherwise
  public Duration delay(boolean now, long delayNanos) {
    if (now != stalled) {
      if (now) {
        since = clock.nanos();
      } else {
        latencies.add(clock.nanos() - since);
      }
      stalled = now;
    }
    return now ? STEP : Duration.ofNanos(delayNanos);
  }

  /// The metrics of the stalls that have ended.
  public OperationMetrics metrics() {
    return latencies.metrics("stall");
  }
}

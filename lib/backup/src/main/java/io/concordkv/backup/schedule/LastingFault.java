package io.concordkv.backup.schedule;

import io.concordkv.base.env.Clock;
import java.time.Duration;

/// Tells a fault of a target's listing that lasts from one that passes. Only the first is worth a
/// full backup.
final class LastingFault {
  private static final long LASTING_NANOS = Duration.ofMinutes(2).toNanos();

  private final Clock clock;

  /// Whether the last look has seen the fault.
  private boolean present;

  /// The time since which each look has seen it.
  private long startNanos;

  LastingFault(Clock clock) {
    this.clock = clock;
  }

  void observe(boolean seen) {
    startNanos = present ? startNanos : clock.nanos();
    present = seen;
  }

  boolean lasts() {
    return present && clock.nanos() - startNanos >= LASTING_NANOS;
  }
}

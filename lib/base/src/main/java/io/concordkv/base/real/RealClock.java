package io.concordkv.base.real;

import io.concordkv.base.env.Clock;
import java.time.Instant;

/// The clocks of the machine.
final class RealClock implements Clock {
  @Override
  public long nanos() {
    return System.nanoTime();
  }

  @Override
  public Instant wall() {
    return Instant.now();
  }
}

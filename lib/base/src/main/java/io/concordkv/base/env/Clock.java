package io.concordkv.base.env;

import java.time.Instant;

/// The two clocks of a node. Do not mix them.
public interface Clock {
  /// Nanoseconds since an arbitrary origin; never decreases. Compare with `a - b <= 0`.
  long nanos();

  /// The time of day, which can jump in either direction. Never order data by it, or delete data
  /// because of a single reading.
  Instant wall();
}

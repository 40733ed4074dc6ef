package io.concordkv.bench.engines;

import java.util.concurrent.locks.LockSupport;

/// Waits for stores that do not report the end of their background work.
final class BackgroundWait {
  private BackgroundWait() {}

  static void brief() {
    LockSupport.parkNanos(2_000_000);
  }
}

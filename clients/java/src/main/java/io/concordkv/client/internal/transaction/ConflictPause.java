package io.concordkv.client.internal.transaction;

import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.client.internal.thread.ClientThreads;
import java.util.concurrent.ThreadLocalRandom;

/// The pause between two runs of a transaction after a conflict. It is random and grows with the
/// number of runs, which keeps competing clients apart.
final class ConflictPause {
  /// Number of runs that follow each other without a pause.
  private static final int EAGER_RUNS = 3;

  private static final long MAX_MILLIS = 128;

  private ConflictPause() {}

  /// Waits before the next run. Returns false if there is no pause yet.
  ///
  /// @param run the number of runs so far
  /// @param leftMillis the time until the deadline of the transaction, which ends the pause
  static boolean after(int run, long leftMillis) {
    if (run < EAGER_RUNS) {
      return false;
    }
    long limit = RetryBackoff.doubled(1, MAX_MILLIS, run);
    ClientThreads.pause(Math.min(ThreadLocalRandom.current().nextLong(limit), leftMillis) + 1);
    return true;
  }
}

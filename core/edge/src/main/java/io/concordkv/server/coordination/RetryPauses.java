package io.concordkv.server.coordination;

import io.grpc.Status;
import io.grpc.StatusException;
import java.util.concurrent.ThreadLocalRandom;

/// Exponential backoff with jitter, for the attempts of one request on a virtual thread.
final class RetryPauses {
  private static final long FIRST_MILLIS = 20;
  private static final long MAX_MILLIS = 2000;

  private long nextMillis = FIRST_MILLIS;
  private long totalMillis;

  /// The sum of the pauses so far.
  long totalMillis() {
    return totalMillis;
  }

  /// Waits before the next attempt.
  void await() throws StatusException {
    long millis = ThreadLocalRandom.current().nextLong(nextMillis / 2, nextMillis);
    totalMillis += millis;
    nextMillis = Math.min(2 * nextMillis, MAX_MILLIS);
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asException();
    }
  }
}

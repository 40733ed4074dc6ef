package io.concordkv.edge.coordination;

import io.concordkv.base.retry.Backoff;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/// Exponential backoff with jitter, for the attempts of one request on a virtual thread.
final class RetryPauses {
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(20), Duration.ofSeconds(2));

  /// The number of pauses so far.
  private int retries;

  /// Their total length.
  private long totalMillis;

  /// The sum of the pauses so far.
  long totalMillis() {
    return totalMillis;
  }

  /// Waits before the next attempt.
  void await() throws StatusException {
    long most = BACKOFF.pause(retries++).toMillis();
    long millis = ThreadLocalRandom.current().nextLong(most / 2, most);
    totalMillis += millis;
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asException();
    }
  }
}

package io.concordkv.client.failure;

import java.util.concurrent.ThreadLocalRandom;

/// Exponential backoff with jitter, which keeps many clients from retrying at the same time. It is
/// internal to the client.
public final class RetryBackoff {
  private static final long FIRST_MILLIS = 50;
  private static final long MAX_MILLIS = 1000;

  private RetryBackoff() {}

  /// Returns the pause after `retries` earlier pauses.
  public static long millis(int retries) {
    return millis(retries, Long.MAX_VALUE);
  }

  /// As [#millis(int)], but leaves half of the remaining time for the attempt.
  public static long millis(int retries, long remainingMillis) {
    long pause = Math.min(FIRST_MILLIS << Math.min(retries, 10), MAX_MILLIS);
    return jitter(Math.max(FIRST_MILLIS, Math.min(pause, remainingMillis / 2)));
  }

  /// Shortens a pause by up to a half.
  public static long jitter(long millis) {
    return ThreadLocalRandom.current().nextLong(millis / 2, millis + 1);
  }
}

package io.concordkv.client.internal.failure;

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

  /// Returns the pause after `retries` earlier pauses, but leaves half of the remaining time for
  /// the attempt.
  public static long millis(int retries, long remainingMillis) {
    long pause = doubled(FIRST_MILLIS, MAX_MILLIS, retries);
    return jitter(Math.max(FIRST_MILLIS, Math.min(pause, remainingMillis / 2)));
  }

  /// Returns `firstMillis`, doubled for each of `retries` earlier pauses, up to `maxMillis`.
  public static long doubled(long firstMillis, long maxMillis, int retries) {
    return Math.min(firstMillis << Math.min(retries, 30), maxMillis);
  }

  /// Returns the [doubled][#doubled] pause after `retries` earlier ones, randomly shortened by up
  /// to a half.
  public static long millis(long firstMillis, long maxMillis, int retries) {
    return jitter(doubled(firstMillis, maxMillis, retries));
  }

  /// Shortens a pause by up to a half.
  public static long jitter(long millis) {
    return ThreadLocalRandom.current().nextLong(millis / 2, millis + 1);
  }
}

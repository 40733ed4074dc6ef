package io.concordkv.base.retry;

import java.time.Duration;

/// Exponential backoff for members and embedded stores. It reads no clock and no random numbers.
public record Backoff(Duration first, Duration longest) {
  /// Returns the pause after `retries` earlier ones.
  public Duration pause(int retries) {
    var doubled = first.multipliedBy(1L << Math.min(retries, 30));
    return doubled.compareTo(longest) < 0 ? doubled : longest;
  }
}

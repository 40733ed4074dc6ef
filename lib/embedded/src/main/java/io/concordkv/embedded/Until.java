package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import java.time.Instant;

/// The point up to which a store is restored.
public sealed interface Until {
  /// Everything in the backup, and in the archive if there is one.
  record Newest() implements Until {}

  /// The content after the commit `number`.
  record Commit(long number) implements Until {}

  /// The content at `instant`: all groups of commits written before the end of its millisecond.
  record Time(Instant instant) implements Until {
    /// Requires a non-null instant.
    public Time {
      requireNonNull(instant, "instant");
    }
  }

  Until NEWEST = new Newest();

  /// Restores up to and including a commit, as numbered by [Transaction#number()].
  static Until commit(long number) {
    return new Commit(number);
  }

  /// Restores the commits written up to `instant`, with millisecond precision.
  static Until time(Instant instant) {
    return new Time(instant);
  }
}

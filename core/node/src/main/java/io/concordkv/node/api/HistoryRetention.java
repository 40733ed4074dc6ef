package io.concordkv.node.api;

import io.concordkv.base.Check;
import java.time.Duration;

/// The history that stays readable when the leader compacts automatically.
public sealed interface HistoryRetention {
  /// The whole history: only clients compact.
  record All() implements HistoryRetention {}

  /// The revisions of the last `period`.
  record Period(Duration period) implements HistoryRetention {
    public Period {
      Check.that(period.isPositive(), "a period takes some time");
    }
  }

  /// The last `count` revisions.
  ///
  /// @param interval between two compactions
  record Revisions(long count, Duration interval) implements HistoryRetention {
    /// The interval of etcd.
    public static final Duration DEFAULT_INTERVAL = Duration.ofMinutes(5);

    /// Keeps `count` revisions, and compacts at the default interval.
    public static Revisions withDefaultInterval(long count) {
      return new Revisions(count, DEFAULT_INTERVAL);
    }

    public Revisions {
      Check.that(count > 0, "at least one revision is kept");
      Check.that(interval.isPositive(), "an interval takes some time");
    }
  }
}

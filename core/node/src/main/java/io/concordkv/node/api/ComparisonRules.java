package io.concordkv.node.api;

import io.concordkv.base.Check;
import java.time.Duration;

/// The times at which members compare the hashes of their keyspaces. Each comparison reads all data
/// of every member.
///
/// @param atStart whether a member compares itself with the others after its start
/// @param interval the time between two comparisons by the leader, or 0 to turn them off
/// @param compactionInterval the interval at which the leader looks for a new compaction and
///   compares at its revision, or 0 to turn that off
public record ComparisonRules(boolean atStart, Duration interval, Duration compactionInterval) {
  public static final ComparisonRules NONE =
      new ComparisonRules(false, Duration.ZERO, Duration.ZERO);

  public ComparisonRules {
    Check.that(
        !interval.isNegative() && !compactionInterval.isNegative(), "an interval is not negative");
  }
}

package io.concordkv.node.transaction;

/// Lowers the [ConcurrencyLimit] of a node that is too slow for it. With too many commits at a
/// time, each would reach its deadline first, and all work would be wasted.
///
/// Each second, the limit falls by a quarter if most commits have taken more than a quarter of
/// their time, and doubles if most have taken less than a tenth. A single unavailable shard delays
/// only a minority.
///
/// It also knows how many commits are safe at a time ([#proven]): twice as many as have just run
/// that quickly. So a sudden overload meets a limit at which commits still finish.
final class DeadlineLimit {
  static final int FEWEST = 2;
  private static final long PERIOD_NANOS = 1_000_000_000;

  /// The upper bound for the number of commits.
  private int limit = ConcurrencyLimit.MOST;

  /// The number of commits at a time that the node has shown to handle in time, or 0.
  private int proven;

  /// The highest number of commits in progress in this period.
  private int peak;

  /// The start of the period.
  private long sinceNanos;

  /// The commits that have ended in the period.
  private int commits;

  /// Those of them that took more than a quarter of their time limit.
  private int slow;

  /// Those that took less than a tenth.
  private int fast;

  /// Returns `places`, or fewer.
  int of(int places) {
    return Math.min(places, limit);
  }

  /// The number of concurrent commits that the node is known to finish in time, or 0 if it is
  /// unknown.
  int proven() {
    return proven;
  }

  /// A commit has left its place.
  ///
  /// @param share the part of its time limit for which it had the place
  /// @param places the current [ConcurrencyLimit]
  /// @param executing the number of commits that ran, with this one
  void ended(double share, int places, int executing, long nowNanos) {
    peak = Math.max(peak, executing);
    sinceNanos = commits++ == 0 ? nowNanos : sinceNanos;
    slow += share > 0.25 ? 1 : 0;
    fast += share < 0.1 ? 1 : 0;
    if (nowNanos - sinceNanos < PERIOD_NANOS) {
      return;
    }
    if (2 * slow > commits) {
      limit = Math.max(FEWEST, of(places) * 3 / 4);
      proven = 0;
    } else if (2 * fast > commits) {
      limit = Math.min(ConcurrencyLimit.MOST, 2 * limit);
      proven = 2 * peak;
    }
    peak = 0;
    commits = 0;
    slow = 0;
    fast = 0;
  }
}

package io.concordkv.node.api;

import java.util.Locale;

/// A problem of a running member. It ends with its cause, unlike an alarm.
///
/// @param text names the problem, its place and its duration
public record MemberCondition(Kind kind, String text) {
  @Override
  public String toString() {
    return kind.label() + ": " + text;
  }

  /// In the order of urgency.
  public enum Kind {
    /// Files of the member were deleted or replaced. It lasts until the member stops.
    FILES_LOST,
    /// The disk does not complete a write of the log, or does not respond at all.
    DISK_STALLED,
    /// A replica has committed entries, and applies none.
    APPLY_STALLED,
    /// A shard has a leader, but no quorum stores its entries.
    COMMIT_STALLED,
    /// A keyspace cannot grow, because the member needs the remaining disk space.
    DISK_FULL,
    /// The disk is nearly full.
    DISK_LOW,

    /// The wall clock has jumped, or differs from those of the other members.
    CLOCK_SKEW;

    /// The name in metrics and reports, such as `disk_stalled`.
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }

    /// Whether the member completes no write at all, not even a deletion.
    public boolean stopsWrites() {
      return this != DISK_FULL && this != DISK_LOW && this != CLOCK_SKEW;
    }
  }
}

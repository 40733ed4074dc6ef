package io.concordkv.series;

import java.time.Duration;

/// Decides when the leader of a shard with series ends the alarm `NOSPACE`.
///
/// A tenth of the quota must be free. But the memory or the disk of any member can raise the alarm,
/// too, and the leader does not know their room. It tries once; if the alarm returns, the data must
/// first shrink to its size at that attempt. So attempts cannot fill that member step by step.
final class SpaceRecovery {
  private static final int FREE_SHARE = 10;

  /// A quota with more room refuses no commit.
  private static final long COMMIT_COST_BYTES = 4 << 20;

  /// After this time without an alarm, an attempt has succeeded.
  private static final Duration CALM = Duration.ofMinutes(10);

  /// Whether the quota was nearly full during the current alarm, so that it explains the alarm.
  private boolean byQuota;

  /// The size of the data at the last attempt to end an alarm that the quota does not explain. It
  /// is `Long.MAX_VALUE` if there was none, or if [#CALM] has passed without an alarm.
  private long attemptBytes = Long.MAX_VALUE;

  /// The time of the last round with an alarm.
  private long alarmNanos;

  /// Call it after each round of upkeep, with the state before and after it.
  boolean mayResume(ReplicaStore.Space before, ReplicaStore.Space after, long nowNanos) {
    if (before.alarms().isEmpty()) {
      byQuota = false;
      attemptBytes = nowNanos - alarmNanos > CALM.toNanos() ? Long.MAX_VALUE : attemptBytes;
      return false;
    }
    alarmNanos = nowNanos;
    byQuota |= before.freeBytes() < COMMIT_COST_BYTES;
    if (after.freeBytes() < after.quotaBytes() / FREE_SHARE
        || (!byQuota && after.usedBytes() > attemptBytes)) {
      return false;
    }
    attemptBytes = byQuota ? attemptBytes : Math.max(COMMIT_COST_BYTES, after.usedBytes());
    byQuota = false;
    return true;
  }
}

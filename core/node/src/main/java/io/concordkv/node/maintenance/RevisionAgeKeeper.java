package io.concordkv.node.maintenance;

import io.concordkv.base.env.Clock;
import io.concordkv.node.command.RevisionAges;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.shard.ShardStateMachine;
import java.time.Duration;
import java.util.List;

/// Keeps the [RevisionTimeline] of a replica across restarts and moves.
///
/// Each replica takes its own samples. The leader regularly stores their ages through the log, and
/// each replica adds those to its timeline. No wall clock is involved, so the time in which all
/// replicas are down does not count.
final class RevisionAgeKeeper {
  private static final long MIN_STORE_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long MAX_STORE_NANOS = Duration.ofHours(1).toNanos();
  private static final int STORES_PER_PERIOD = 10;

  private final Clock clock;
  private final ShardStateMachine shard;
  private final PendingWrites writes;
  private final RevisionTimeline timeline;
  private final long storeNanos;

  /// The stored ages that the timeline already has.
  private RevisionAges merged = RevisionAges.NONE;

  /// The time of the last command that stored ages, in nanoseconds.
  private long storedAt;

  /// The state to which the samples belong. A reloaded one may reuse revision numbers.
  private long era = -1;

  /// The shadow's epoch that the timeline belongs to.
  private long shadowEpoch;

  RevisionAgeKeeper(Clock clock, ShardStateMachine shard, PendingWrites writes, Duration period) {
    this.clock = clock;
    this.shard = shard;
    this.writes = writes;
    timeline = new RevisionTimeline(clock, period);
    storeNanos = Math.clamp(period.toNanos() / STORES_PER_PERIOD, MIN_STORE_NANOS, MAX_STORE_NANOS);
    storedAt = clock.nanos();
  }

  /// Follows the state of the shard. Returns false while that is incomplete; the other methods must
  /// not be called then.
  boolean refresh() {
    if (shard.store().reloading()) {
      return false;
    }
    if (era != shard.store().era() || shadowEpoch != shard.tables().shadow().epoch()) {
      era = shard.store().era();
      shadowEpoch = shard.tables().shadow().epoch();
      merged = RevisionAges.NONE;
      timeline.clear();
      sample();
    }
    var stored = shard.tables().revisionAges();
    if (stored.journalStamp() == shard.journal().stamp()
        && stored.shadowEpoch() == shadowEpoch
        && !stored.equals(merged)) {
      merged = stored;
      timeline.add(stored.ages());
    }
    return true;
  }

  void sample() {
    timeline.add(List.of(new RevisionAges.Age(shard.store().revision(), 0)));
  }

  /// The newest revision that has existed for the whole period, or 0 if none is known.
  long expired() {
    return timeline.expired();
  }

  /// Stores the ages if that is due. Call it on the leader. A shard without history stays idle.
  void store() {
    // A copy gets its new stamp before its new content, so it stores no ages.
    if (clock.nanos() - storedAt < storeNanos || shard.clientRefusal() != null) {
      return;
    }
    storedAt = clock.nanos();
    var ages = timeline.agesAfter(Math.max(1, shard.store().compactRevision()));
    if (!ages.isEmpty()) {
      // The next command includes all ages of a failed one.
      writes.submitAsLeader(
          new RevisionAges(shard.journal().stamp(), shadowEpoch, ages), () -> {}, _ -> {});
    }
  }
}

package io.concordkv.node.maintenance;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Command;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.shard.ShardStateMachine;
import java.time.Duration;

/// Compacts the history as [HistoryRetention] says, at the times at which etcd does.
///
/// Only the leader compacts. For a period, that is due once a revision has reached this age, and
/// from then on after each period, at least once an hour.
final class AutoCompaction {
  private static final Duration LONGEST_INTERVAL = Duration.ofHours(1);

  /// Samples in each interval between two compactions.
  private static final int SAMPLES = 10;

  private final Clock clock;
  private final MvccStore store;
  private final PendingWrites writes;
  private final HistoryRetention retention;

  private final RevisionAgeKeeper ages;
  private final CountedRevisions changes = new CountedRevisions();
  private final long periodNanos;
  private final long intervalNanos;

  /// The time of the last check, in nanoseconds.
  private long checkedAt;

  /// The time of the last successful compaction, in nanoseconds.
  private long compactedAt;

  /// Whether a compaction is in the log.
  private boolean underWay;

  AutoCompaction(
      Clock clock, ShardStateMachine shard, PendingWrites writes, HistoryRetention retention) {
    this.clock = clock;
    store = shard.store();
    this.writes = writes;
    this.retention = retention;
    var period =
        switch (retention) {
          case HistoryRetention.Period(var kept) -> kept;
          case HistoryRetention.Revisions(_, var interval) -> interval;
          case HistoryRetention.All _ -> LONGEST_INTERVAL;
        };
    ages = new RevisionAgeKeeper(clock, shard, writes, period);
    periodNanos = period.toNanos();
    intervalNanos = Math.min(periodNanos, LONGEST_INTERVAL.toNanos());
    checkedAt = clock.nanos();
    compactedAt = checkedAt - intervalNanos;
  }

  /// @param storesAges whether this replica leads, and all members can read the ages of revisions
  void sweep(boolean storesAges) {
    long now = clock.nanos();
    switch (retention) {
      case HistoryRetention.All _ -> {}
      case HistoryRetention.Revisions(var count, _) -> {
        if (store.isOrdered()) {
          changes.sample(store.changes(), store.revision(), count);
        }
        if (now - checkedAt >= periodNanos) {
          checkedAt = now;
          compact(store.isOrdered() ? changes.expired() : store.revision() - count);
        }
      }
      case HistoryRetention.Period _ -> {
        if (!ages.refresh()) {
          return;
        }
        if (now - checkedAt >= intervalNanos / SAMPLES) {
          checkedAt = now;
          ages.sample();
          if (now - compactedAt >= intervalNanos) {
            compact(ages.expired());
          }
        }
        if (storesAges) {
          ages.store();
        }
      }
    }
  }

  private void compact(long revision) {
    if (revision <= Math.max(0, store.compactRevision()) || underWay) {
      return;
    }
    underWay = true;
    writes.submitAsLeader(
        new Command.Change(new Mutation.Compact(revision)),
        Reply.from(
            _ -> succeeded(),
            error -> {
              // Elsewhere than on the leader, and after a failure, it is due again at the next
              // time.
              underWay = false;
              if (error.code() == ErrorCode.COMPACTED) {
                succeeded();
              }
            }));
  }

  private void succeeded() {
    underWay = false;
    compactedAt = clock.nanos();
  }
}

package io.concordkv.node.maintenance;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Command;
import io.concordkv.node.requests.PendingWrites;
import java.time.Duration;
import java.util.ArrayDeque;

/// Compacts the history as [HistoryRetention] says, at the times at which etcd does.
///
/// All nodes note the revisions of the last period, so that a new leader knows them. Only the
/// leader compacts. For a period, that is due once the period has passed since the start of the
/// node, and from then on after each period, at least once an hour.
final class AutoCompaction {
  private static final Duration LONGEST_INTERVAL = Duration.ofHours(1);

  /// Notes in each interval between two compactions.
  private static final int NOTES = 10;

  private final Clock clock;
  private final MvccStore store;
  private final PendingWrites writes;
  private final HistoryRetention retention;

  /// The newest revision at each of the last times, oldest first.
  private final ArrayDeque<Long> noted = new ArrayDeque<>();

  private final long noteNanos;
  private final long maxNotes;
  private final long intervalNanos;
  private long notedAt;
  private long compactedAt;
  private long waitNanos;
  private long compacted;
  private boolean underWay;

  AutoCompaction(Clock clock, MvccStore store, PendingWrites writes, HistoryRetention retention) {
    this.clock = clock;
    this.store = store;
    this.writes = writes;
    this.retention = retention;
    var period =
        switch (retention) {
          case HistoryRetention.Period(var kept) -> kept;
          case HistoryRetention.Revisions(_, var interval) -> interval;
          case HistoryRetention.All _ -> LONGEST_INTERVAL;
        };
    waitNanos = period.toNanos();
    intervalNanos = Math.min(waitNanos, LONGEST_INTERVAL.toNanos());
    noteNanos = Math.max(1, intervalNanos / NOTES);
    maxNotes = waitNanos / noteNanos + 1;
    notedAt = clock.nanos();
    compactedAt = notedAt;
  }

  void sweep() {
    long now = clock.nanos();
    switch (retention) {
      case HistoryRetention.All _ -> {}
      case HistoryRetention.Revisions(var count, _) -> {
        if (now - notedAt >= waitNanos) {
          notedAt = now;
          compact(store.revision() - count);
        }
      }
      case HistoryRetention.Period _ -> {
        if (noted.isEmpty()) {
          noted.add(store.revision());
        } else if (now - notedAt >= noteNanos) {
          if (now - compactedAt >= waitNanos) {
            compact(noted.element());
          }
          notedAt = now;
          noted.add(store.revision());
          if (noted.size() > maxNotes) {
            noted.remove();
          }
        }
      }
    }
  }

  private void compact(long revision) {
    if (revision <= 0 || revision == compacted || underWay) {
      return;
    }
    underWay = true;
    writes.submitAsLeader(
        new Command.Change(new Mutation.Compact(revision)),
        Reply.from(
            _ -> succeeded(revision),
            error -> {
              // Elsewhere than on the leader, and after a failure, it is due again at the next
              // time.
              underWay = false;
              if (error.code() == ErrorCode.COMPACTED) {
                succeeded(revision);
              }
            }));
  }

  private void succeeded(long revision) {
    underWay = false;
    compacted = revision;
    compactedAt = clock.nanos();
    waitNanos = intervalNanos;
  }
}

package io.concordkv.backup.copy;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Checks that the source still has the changes that a copy ends with. A cluster on an older
/// snapshot of its disks keeps its ids, but gives the same positions to other changes.
///
/// A journal keeps the last record of each reader. If that is newer than all copied items, it was
/// never copied. Both times come from the source, so a wrong clock causes no false alarm.
final class ContinuityCheck {
  private final CopyJob job;
  private final CopyAttempt attempt;
  private final ArrayDeque<ShardProgress> queue;
  private final List<ShardProgress> passed = new ArrayList<>();
  private final Runnable then;

  /// The number of shards that are being checked.
  private int running;

  /// @param then runs when each shard has passed or has failed to respond
  ContinuityCheck(CopyJob job, CopyAttempt attempt, List<ShardProgress> shards, Runnable then) {
    this.job = job;
    this.attempt = attempt;
    this.then = then;
    queue = new ArrayDeque<>(shards);
  }

  /// No shard continues before all have responded, so that a copy does not mix two pasts.
  void run() {
    while (running < job.options.parallel() && !queue.isEmpty()) {
      running++;
      check(queue.remove());
    }
    if (running == 0) {
      passed.forEach(shard -> shard.unchecked = false);
      then.run();
    }
  }

  private void check(ShardProgress shard) {
    long copied = shard.position;
    job.source.records(
        shard.id,
        copied - 1,
        answer(
            shard,
            read -> {
              long millis = read.records().isEmpty() ? 0 : read.records().getFirst().millis();
              if (read.position() < copied) {
                checkPosition(shard, copied);
              } else if (shard.newestMillis > 0 && millis > shard.newestMillis) {
                job.restart(shard.rolledBack());
              } else {
                shard.newestMillis = Math.max(shard.newestMillis, millis);
                passed.add(shard);
                releaseSlot();
              }
            }));
  }

  /// The leader may only have been behind.
  private void checkPosition(ShardProgress shard, long copied) {
    job.source.positions(
        List.of(shard.id),
        answer(
            shard,
            exact -> {
              if (exact.of(shard.id) != ShardPositions.ABSENT && exact.of(shard.id) < copied) {
                job.restart(shard.rolledBack());
              } else {
                releaseSlot();
              }
            }));
  }

  private <T> Completion<T> answer(ShardProgress shard, Consumer<T> next) {
    return attempt.guarded(
        next,
        error -> {
          if (error.code() != ErrorCode.KEYSPACE_NOT_FOUND) {
            job.listener.sourceFailed(shard.id, shard.failure(error.code(), error.getMessage()));
          }
          if (job.runs(attempt)) {
            releaseSlot();
          }
        });
  }

  private void releaseSlot() {
    running--;
    run();
  }
}

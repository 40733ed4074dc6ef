package io.concordkv.backup.copy;

import io.concordkv.backup.journal.DatedDestination;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import java.util.ArrayDeque;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Moves the items of a few shards at a time from the source to the destination. It serves the
/// shards round-robin. A shard whose read has failed waits for the next poll.
final class ShardReaders {
  /// Limit of the records that wait for a survey. Further ones are read again later.
  private static final int MAX_WAITING_BYTES = 1 << 20;

  private final CopyJob job;
  private final CopyAttempt attempt;
  private final int maxWaitingBytes;
  private final ArrayDeque<Runnable> queue = new ArrayDeque<>();

  /// The number of shards that are being read or written.
  private int running;

  /// The size of the items that wait for a survey.
  private long waitingBytes;

  ShardReaders(CopyJob job, CopyAttempt attempt) {
    this.job = job;
    maxWaitingBytes = job.env.limit("backup/waiting-bytes", MAX_WAITING_BYTES, 500);
    this.attempt = attempt;
  }

  /// Continues the copy of a shard if it is behind.
  void offer(ShardProgress shard) {
    if (shard.busy || shard.position >= shard.wanted) {
      return;
    }
    if (shard.isDropped()) {
      shard.busy = true;
      awaitSurvey(
          shard,
          List.of(
              new JournalItem.Drop(job.env.clock().wall().toEpochMilli(), ShardPositions.NONE)));
    } else if (!shard.keyspace.isEmpty() && !shard.unchecked) {
      shard.busy = true;
      queue.add(shard.needsBase ? () -> readBase(shard, Bytes.EMPTY) : () -> readRecords(shard));
      startQueued();
    }
  }

  private void startQueued() {
    while (running < job.options.parallel() && !queue.isEmpty() && job.runs(attempt)) {
      running++;
      queue.remove().run();
    }
  }

  private void releaseSlot() {
    running--;
    startQueued();
  }

  private void readRecords(ShardProgress shard) {
    job.source.records(
        shard.id,
        shard.position,
        reading(
            shard,
            read -> {
              var items = List.<JournalItem>copyOf(read.records());
              boolean unknownNeeds =
                  read.records().stream().anyMatch(JournalItem.Change::needsSurvey);
              if (read.needsBase()) {
                job.env.reached("backup/overflow");
                shard.needsBase = true;
                readBase(shard, Bytes.EMPTY);
              } else if (items.isEmpty() || (unknownNeeds && waitingBytes > maxWaitingBytes)) {
                shard.busy = false;
                releaseSlot();
              } else if (unknownNeeds) {
                awaitSurvey(shard, items);
                releaseSlot();
              } else {
                append(shard, items);
              }
            }));
  }

  private void readBase(ShardProgress shard, Bytes cursor) {
    job.source.base(
        shard.id,
        cursor,
        reading(
            shard,
            part -> {
              if (part.piece().position() <= shard.position) {
                fail(shard, ErrorCode.BACKUP_FAILED, "it is older than its copy");
                return;
              }
              var piece = List.<JournalItem>of(part.piece());
              var end = part.end();
              job.destination.append(
                  shard.id,
                  piece,
                  attempt.stored(() -> {
                    attempt.appended(shard, piece);
                    if (end != null) {
                      shard.needsBase = false;
                      awaitSurvey(shard, List.of(end));
                      releaseSlot();
                    } else if (job.runs(attempt)) {
                      readBase(shard, part.cursor());
                    }
                  }));
            }));
  }

  private void awaitSurvey(ShardProgress shard, List<JournalItem> items) {
    shard.unsurveyed = items;
    waitingBytes += sizeBytes(items);
  }

  /// Appends the waiting items. The first shard gets the survey as its needs, and the others need
  /// that shard. So the needs of a thousand bases have two thousand positions, not a million.
  void surveyed(List<ShardProgress> waiting, ShardPositions survey) {
    var first = waiting.getFirst();
    var indirect = new TreeMap<Long, Long>();
    indirect.put(first.id, first.unsurveyed.getLast().position());
    for (var shard : waiting) {
      var items =
          withNeeds(shard.unsurveyed, shard.id == first.id ? survey : new ShardPositions(indirect));
      if (job.destination instanceof DatedDestination dated
          && items.getFirst() instanceof JournalItem.Change record) {
        dated.surveyed(shard.id, record.millis());
      }
      waitingBytes -= sizeBytes(shard.unsurveyed);
      shard.unsurveyed = List.of();
      queue.addFirst(() -> append(shard, items));
    }
    startQueued();
  }

  private static List<JournalItem> withNeeds(List<JournalItem> items, ShardPositions needs) {
    return items.stream()
        .<JournalItem>map(item ->
            switch (item) {
              case JournalItem.Change change ->
                  change.needsSurvey() ? change.withNeeds(needs) : change;
              case JournalItem.BaseEnd end -> end.withNeeds(needs);
              case JournalItem.Drop drop -> new JournalItem.Drop(drop.millis(), needs);
              case JournalItem.BasePiece piece -> piece;
            })
        .toList();
  }

  private void append(ShardProgress shard, List<JournalItem> items) {
    job.destination.append(
        shard.id,
        items,
        attempt.stored(() -> {
          shard.position = items.getLast().position();
          shard.busy = false;
          attempt.appended(shard, items);
          offer(shard);
          releaseSlot();
          attempt.commit();
        }));
  }

  private <T> Completion<T> reading(ShardProgress shard, Consumer<T> next) {
    return attempt.guarded(next, error -> fail(shard, error.code(), error.getMessage()));
  }

  private void fail(ShardProgress shard, ErrorCode code, @Nullable String why) {
    shard.busy = false;
    if (code != ErrorCode.KEYSPACE_NOT_FOUND) {
      job.listener.sourceFailed(shard.id, shard.failure(code, why));
    }
    releaseSlot();
  }

  private static long sizeBytes(List<JournalItem> items) {
    return items.stream().mapToLong(JournalItem::sizeBytes).sum();
  }
}

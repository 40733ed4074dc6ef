package io.concordkv.backup.job;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.repository.BackupHistory;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.repository.ShardItems;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/// Sends the items of a restore point to a cluster, and makes them visible. It holds two objects at
/// a time, or two groups of small ones. After a failure, a new job continues after the last commit.
/// On the loop.
public final class ClusterRestore {
  private static final int PARALLEL_SHARDS = 8;
  private static final long COMMIT_BYTES = 16 << 20;
  private static final int APPEND_BYTES = 512 << 10;

  /// A group has at most one in this many objects, so that the progress stays visible.
  private static final int LEAST_GROUPS = 100;

  private final RepositoryWorker worker;
  private final RestorePoint point;
  private final RestoreDestination destination;
  private final IntConsumer progress;
  private final Completion<Boolean> reply;
  private final TreeSet<Long> restored;
  private final TreeMap<Long, Long> appended = new TreeMap<>();

  /// The transaction records of each shard that is left out.
  private final TreeMap<Long, TreeSet<Bytes>> decided = new TreeMap<>();

  /// The positions that the cluster already has.
  private ShardPositions start = ShardPositions.NONE;

  private final TreeMap<Long, ArrayDeque<JournalItem>> unsent = new TreeMap<>();

  /// The items of the next objects, or null while they are not read yet.
  private @Nullable List<ShardItems> readAhead;

  /// The number of objects whose items are queued or sent.
  private int taken;

  /// The number of parts that are taken, or are being read.
  private int requested;

  /// The number of running calls to the cluster.
  private int calls;

  /// The size of the items sent since the last commit.
  private long uncommittedBytes;

  /// Whether the restore has reported its failure. Later results are ignored.
  private boolean failed;

  private ClusterRestore(
      RepositoryWorker worker,
      RestorePoint point,
      RestoreDestination destination,
      IntConsumer progress,
      Completion<Boolean> reply) {
    this.worker = worker;
    this.point = point;
    this.destination = destination;
    this.progress = progress;
    this.reply = reply;
    restored = new TreeSet<>(point.catalog().shardIds());
  }

  /// @param progress gets the number of the parts of `point` that are sent
  public static void run(
      RepositoryWorker worker,
      RestorePoint point,
      RestoreDestination destination,
      IntConsumer progress,
      Completion<Boolean> reply) {
    var job = new ClusterRestore(worker, point, destination, progress, reply);
    destination.open(
        job.then(cut -> {
          job.start = cut;
          job.appended.putAll(cut.byShard());
          destination.catalog(point.catalog(), job.then(_ -> job.readNext()));
        }));
  }

  private void readNext() {
    if (taken < point.parts().size()) {
      var group = nextGroup();
      requested = taken + group.size();
      worker.run(
          () -> group.stream().flatMap(part -> point.history().read(part).stream()).toList(),
          then(items -> {
            readAhead = items;
            proceed();
          }));
    }
  }

  /// The next object, with the small ones that fit into the same append.
  private List<BackupHistory.Part> nextGroup() {
    var parts = point.parts();
    int limit = Math.min(parts.size(), taken + parts.size() / LEAST_GROUPS);
    int end = taken + 1;
    long bytes = parts.get(taken).data().contentBytes();
    while (end < limit && bytes + parts.get(end).data().contentBytes() <= APPEND_BYTES) {
      bytes += parts.get(end++).data().contentBytes();
    }
    return parts.subList(taken, end);
  }

  private void proceed() {
    while (calls < PARALLEL_SHARDS && !unsent.isEmpty()) {
      var shard = unsent.pollFirstEntry();
      calls++;
      send(shard.getKey(), shard.getValue());
    }
    if (calls > 0) {
      return;
    }
    progress.accept(taken);
    if (taken == point.parts().size()) {
      promote();
    } else if (uncommittedBytes >= COMMIT_BYTES
        || (uncommittedBytes > 0 && worker.env().fault("restore.commit-early"))) {
      uncommittedBytes = 0;
      calls++;
      destination.commit(new ShardPositions(appended), then(_ -> endCall()));
    } else if (readAhead != null) {
      readAhead.forEach(this::take);
      readAhead = null;
      taken = requested;
      readNext();
      proceed();
    }
  }

  private void take(ShardItems read) {
    long shard = read.shard();
    if (restored.contains(shard)) {
      for (var item : read.between(start.of(shard), point.cut().of(shard)).items()) {
        unsent.computeIfAbsent(shard, _ -> new ArrayDeque<>()).add(item);
      }
      return;
    }
    var records = decided.computeIfAbsent(shard, _ -> new TreeSet<>());
    for (var item : read.between(ShardPositions.ABSENT, point.cut().of(shard)).items()) {
      switch (item) {
        case JournalItem.Change change -> {
          change.decided().forEach(id -> records.add(id.detached()));
          change.forgotten().forEach(records::remove);
        }
        case JournalItem.BasePiece piece -> {
          if (piece.number() == 0) {
            records.clear();
          }
          piece.decided().forEach(id -> records.add(id.detached()));
        }
        case JournalItem.BaseEnd _, JournalItem.Drop _ -> {}
      }
    }
  }

  private void send(long shard, ArrayDeque<JournalItem> items) {
    if (items.isEmpty()) {
      endCall();
      return;
    }
    var batch = new ArrayList<JournalItem>();
    long bytes = 0;
    while (!items.isEmpty()
        && (batch.isEmpty() || bytes + items.getFirst().sizeBytes() <= APPEND_BYTES)) {
      var item = items.remove();
      batch.add(item);
      bytes += item.sizeBytes();
      if (!(item instanceof JournalItem.BasePiece)) {
        appended.put(shard, item.position());
      }
    }
    uncommittedBytes += bytes;
    destination.append(shard, batch, then(_ -> send(shard, items)));
  }

  private void endCall() {
    calls--;
    proceed();
  }

  private void promote() {
    var cut = new ShardPositions(appended);
    if (restored.stream().anyMatch(shard -> cut.of(shard) != point.cut().of(shard))) {
      reply.failed(
          new ConcordException(
              ErrorCode.BACKUP_DAMAGED,
              "the items of the backup do not reach its cut: run `concord backup verify`"));
      return;
    }
    var committed = decided.values().stream().flatMap(TreeSet::stream).toList();
    destination.commit(cut, then(_ -> destination.promote(committed, reply)));
  }

  /// Continues in a task of its own, unless any call has failed.
  private <T> Completion<T> then(Consumer<T> next) {
    return Completion.of(
        result ->
            worker
                .env()
                .loop()
                .post(() -> {
                  if (!failed) {
                    next.accept(result);
                  }
                }),
        error -> {
          if (!failed) {
            failed = true;
            reply.failed(error);
          }
        });
  }
}

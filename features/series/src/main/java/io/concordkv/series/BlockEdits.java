package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.series.points.BlockKey;
import io.concordkv.series.points.ColumnCodec;
import io.concordkv.series.points.GroupPoints;
import io.concordkv.series.points.PointCodec;
import io.concordkv.series.points.SeriesKeys;
import io.concordkv.series.points.SeriesPartition;
import io.concordkv.series.points.SortedPoints;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;

/// The changes of one run of upkeep in a partition, in commits of a bounded size. One thread uses
/// it.
///
/// Invariant: a run reads the fence first. Each commit compares it, and each one that moves points
/// writes it. So a commit succeeds only if no other run has moved a point since this one began.
/// Expiry leaves the fence alone, because a full keyspace takes no put.
final class BlockEdits implements AutoCloseable {
  /// Limit of the values in one read.
  static final int READ_VALUES = 32;

  /// Another run has changed the partition, so this one must end.
  static final class Overtaken extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  final SeriesStore store;
  final SeriesPartition partition;

  /// Limit of the points in a block.
  final int blockPoints;

  private final MemoryAccount account;
  private final MemoryReservation memory;
  private final int commitBytes;
  private final ColumnCodec codec = new ColumnCodec();
  private final List<Operation> pending = new ArrayList<>();
  private long pendingBytes;
  private boolean movesPoints;
  private long fenceRevision;

  BlockEdits(SeriesStore store, SeriesPartition partition, MemoryAccount account, int blockPoints) {
    this.store = store;
    this.partition = partition;
    this.account = account;
    this.blockPoints = blockPoints;
    commitBytes = store.rewriteBytes();
    fenceRevision = SeriesStore.modRevision(store.keys(Span.of(partition.fence()), 1));
    memory = account.open();
  }

  /// Reserves memory for a block and a commit, and `moreBytes`. Returns false if it is not free.
  boolean tryReserve(long moreBytes) {
    long missing = missingBytes(moreBytes);
    return missing <= 0 || memory.tryAdd(missing);
  }

  /// Reserves memory for a block and a commit, and `moreBytes`. Fails if it is not free.
  void reserve(long moreBytes) {
    if (!tryReserve(moreBytes)) {
      throw account.refusal(missingBytes(moreBytes));
    }
  }

  private long missingBytes(long moreBytes) {
    return moreBytes
        + 2L * PointCodec.WORKING_BYTES
        + (long) blockPoints * SortedPoints.MERGE_BYTES
        + 3L * commitBytes
        - memory.bytes();
  }

  /// Reads keys that this run has seen.
  List<KeyValue> values(List<Bytes> keys) {
    var pairs = new ArrayList<KeyValue>();
    store
        .readAll(keys.stream().map(key -> RangeQuery.of(Span.of(key))).toList())
        .forEach(found -> pairs.addAll(found.pairs()));
    if (pairs.size() < keys.size()) {
      throw new Overtaken();
    }
    return pairs;
  }

  /// Reads the points in blocks of one group.
  GroupPoints read(List<BlockKey> blocks) {
    long group = blocks.getFirst().group();
    var all = GroupPoints.read(group, List.of());
    for (var pair : values(blocks.stream().map(BlockKey::key).toList())) {
      var points = GroupPoints.read(group, List.of(codec.block(pair)));
      if (!BlockKey.of(partition, points).equals(pair.key())) {
        throw SeriesKeys.foreign(pair.key());
      }
      all = all.with(points);
    }
    return all;
  }

  /// Replaces blocks by others with `points`, in one commit.
  void replace(List<BlockKey> blocks, GroupPoints points) {
    var changes = new LinkedHashMap<Bytes, Operation>();
    blocks.forEach(each -> changes.put(each.key(), SeriesStore.delete(Span.of(each.key()))));
    long bytes = 0;
    for (var part : points.divide(blockPoints)) {
      var key = BlockKey.of(partition, part);
      var value = part.encode();
      changes.put(key, SeriesStore.put(key, value));
      bytes += value.length();
    }
    add(changes.values(), bytes);
    movesPoints = true;
  }

  /// Deletes a packed batch. Another run may hold only older ones, and must not write them later.
  void retire(Bytes batch) {
    delete(batch);
    movesPoints = true;
  }

  void delete(Bytes key) {
    add(List.of(SeriesStore.delete(Span.of(key))), 0);
  }

  /// Adds operations that belong into one commit.
  private void add(Collection<Operation> operations, long valueBytes) {
    long bytes = valueBytes + (long) operations.size() * SeriesStore.OPERATION_BYTES;
    if (pendingBytes + bytes > commitBytes) {
      flush();
    }
    pending.addAll(operations);
    pendingBytes += bytes;
  }

  /// Commits the waiting changes.
  void flush() {
    if (pending.isEmpty()) {
      return;
    }
    if (movesPoints) {
      pending.add(SeriesStore.put(partition.fence(), Bytes.EMPTY));
    }
    var done = store.rewrite(SeriesStore.guarded(List.copyOf(pending), unchanged()));
    if (!done.succeeded()) {
      throw new Overtaken();
    }
    fenceRevision = movesPoints ? done.revision() : fenceRevision;
    movesPoints = false;
    pending.clear();
    pendingBytes = 0;
  }

  /// The condition that no other run has moved a point.
  Compare unchanged() {
    return SeriesStore.changedAt(partition.fence(), fenceRevision);
  }

  /// Lists all batches at one revision.
  Result.Ranged batchKeys() {
    var found = store.keys(partition.batches(), BlockPacker.MAX_LISTED);
    if (found.more()) {
      throw SeriesKeys.foreign(partition.batches().key());
    }
    return found;
  }

  @Override
  public void close() {
    memory.close();
  }
}

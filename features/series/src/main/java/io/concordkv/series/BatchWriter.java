package io.concordkv.series;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.series.points.SeriesKeys;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SeriesPartition;
import io.concordkv.series.points.SortedPoints;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Writes to one shard of a keyspace with partitions. The conditions of its commits cover outdated
/// reads, so restarts, other leaders and splits need no code here.
///
/// A read needs all batches of its partition. So a commit checks their number. At the limit the
/// writer packs first, which throttles it.
final class BatchWriter implements SeriesWriter {
  private static final int POINT_BYTES = 16;
  private static final int SERIES_BYTES = 160;

  private final SeriesStore store;
  private final List<MemoryAccount> memory;
  private final List<SeriesPartition> partitions;
  private final LongSupplier maxBatches;
  private final int blockPoints;
  private final KnownNumbers known;

  // Commits are safe without these locks, but would fail the conditions of each other.
  private final ReentrantLock packing = new ReentrantLock(true);
  private final ReentrantLock creating = new ReentrantLock(true);

  /// @param memory packing uses the account with the most room, since the appends that wait for it
  ///   may fill one
  /// @param maxBatches the limit for each partition
  /// @param blockPoints limit of the points in a block
  BatchWriter(
      SeriesStore store,
      List<MemoryAccount> memory,
      int partitions,
      LongSupplier maxBatches,
      int blockPoints,
      KnownNumbers known) {
    this.known = known;
    this.store = store;
    this.memory = memory;
    this.partitions = SeriesPartition.all(partitions);
    this.maxBatches = maxBatches;
    this.blockPoints = blockPoints;
  }

  @Override
  public void append(Map<SeriesName, SortedPoints> all, BooleanSupplier ended) {
    var parts = new LinkedHashMap<SeriesPartition, List<BatchCommit.Entry>>();
    long bytes = 0;
    for (var each : all.entrySet()) {
      var identity = each.getKey().encode();
      var series = SeriesKeys.ofIdentity(identity);
      var partition = SeriesPartition.of(series, partitions);
      var name = each.getKey().name();
      long size =
          SERIES_BYTES
              + 2L * SeriesPartition.nameBytes(name)
              + identity.length()
              + (long) POINT_BYTES * each.getValue().size();
      if (bytes + size > SeriesStore.COMMIT_BYTES) {
        commit(parts, ended);

        bytes = 0;
      }
      parts
          .computeIfAbsent(partition, _ -> new ArrayList<>())
          .add(new BatchCommit.Entry(name, series, identity, each.getValue()));
      bytes += size;
    }
    commit(parts, ended);
  }

  /// Removes each part when it is stored.
  private void commit(Map<SeriesPartition, List<BatchCommit.Entry>> parts, BooleanSupplier ended) {
    for (int attempt = 0; !parts.isEmpty(); attempt++) {
      if (attempt == MAX_ATTEMPTS || ended.getAsBoolean()) {
        throw new ConcordException(ErrorCode.TOO_MANY_REQUESTS);
      }
      send(parts, attempt > 0);
      parts.forEach((partition, entries) ->
          packAt(partition, BatchCommit.limit(entries, maxBatches.getAsLong())));
    }
  }

  private void send(Map<SeriesPartition, List<BatchCommit.Entry>> parts, boolean repeated) {
    long era = store.era();
    var order = List.copyOf(parts.keySet());
    var epochs =
        store
            .readAll(
                order.stream().map(each -> SeriesStore.keysOf(Span.of(each.epoch()), 1)).toList())
            .iterator();
    var commits = new ArrayList<BatchCommit>();
    parts.forEach((partition, entries) ->
        commits.add(
            new BatchCommit(
                known,
                new KnownNumbers.Epoch(partition, era, SeriesStore.modRevision(epochs.next())),
                entries,
                maxBatches.getAsLong(),
                repeated)));
    var answers =
        store
            .readAll(commits.stream().flatMap(each -> each.queries().stream()).toList())
            .iterator();
    var operations = new ArrayList<Operation>();
    commits.forEach(each -> operations.add(each.build(answers)));
    if (commits.stream().anyMatch(BatchCommit::creates) && !creating.isHeldByCurrentThread()) {
      SeriesWriter.exclusively(creating, () -> send(parts, repeated));
      return;
    }
    var results = store.commit(SeriesStore.guarded(operations)).results();
    for (int i = 0; i < order.size(); i++) {
      if (((Result.Committed) results.get(i)).succeeded()) {
        parts.remove(order.get(i));
      }
    }
  }

  private void packAt(SeriesPartition partition, long batches) {
    if (store.keys(partition.batches(), 1).count() >= batches) {
      edit(partition, edits -> new BlockPacker(edits).packAt(batches));
    }
  }

  @Override
  public void relieve() {
    long half = maxBatches.getAsLong() / 2;
    if (store.keys(SeriesPartition.BATCHES, 1).count() >= half) {
      eachPartition(partition -> packAt(partition, half));
    }
  }

  @Override
  public void packAll() {
    eachPartition(partition -> packAt(partition, 1));
  }

  @Override
  public void expire(long oldestMillis, boolean unpacked) {
    eachPartition(
        partition -> edit(partition, edits -> new BlockExpiry(edits).run(oldestMillis, unpacked)));
  }

  @Override
  public void merge(long oldestMillis, long periodMillis) {
    eachPartition(partition ->
        edit(partition, edits -> new BlockMerger(edits, oldestMillis, periodMillis).run()));
  }

  /// The failure of one partition does not keep the others waiting.
  private void eachPartition(Consumer<SeriesPartition> work) {
    ConcordException failure = null;
    for (var counter : store.keys(SeriesPartition.COUNTERS, SeriesPartition.MAX_COUNT).pairs()) {
      try {
        work.accept(SeriesPartition.of(counter.key()));
      } catch (ConcordException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  private void edit(SeriesPartition partition, Consumer<BlockEdits> work) {
    SeriesWriter.exclusively(
        packing,
        () -> {
          var account = Collections.max(memory, Comparator.comparingLong(MemoryAccount::freeBytes));
          try (var edits = new BlockEdits(store, partition, account, blockPoints)) {
            work.accept(edits);
            edits.flush();
          } catch (BlockEdits.Overtaken _) {
            // Another member does this work.
          }
        });
  }
}

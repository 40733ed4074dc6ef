package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.series.points.ColumnCodec;
import io.concordkv.series.points.SeriesKeys;
import io.concordkv.series.points.SeriesPartition;
import io.concordkv.series.points.SortedPoints;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/// Builds the operation that appends points to one partition, from a read of the local replica.
///
/// That read may be outdated, so the operation has conditions:
///
/// - New series need the counter unchanged. So no series gets two numbers.
/// - Known series need the epoch unchanged, which proves that their names still exist. Without an
///   epoch, and in a repetition, each name is compared: constant deletions must not starve appends.
final class BatchCommit {
  /// The size from which points go into another batch.
  static final int BATCH_BYTES = 8 << 10;

  private static final int BATCH_POINTS = 1000;

  /// The points for one series.
  record Entry(String name, SeriesKeys series, Bytes identity, SortedPoints points) {}

  private record Numbered(long number, SortedPoints points) {}

  private final SeriesPartition partition;
  private final KnownNumbers known;
  private final KnownNumbers.Epoch epoch;
  private final boolean comparesNames;
  private final List<Entry> uncached = new ArrayList<>();
  private final List<Numbered> columns = new ArrayList<>();
  private final List<Compare> conditions = new ArrayList<>();
  private final List<Operation> changes = new ArrayList<>();
  private boolean creates;

  BatchCommit(
      KnownNumbers known,
      KnownNumbers.Epoch epoch,
      List<Entry> entries,
      long maxBatches,
      boolean repeated) {
    this.known = known;
    this.epoch = epoch;
    partition = epoch.partition();
    comparesNames = epoch.revision() == 0 || repeated;
    conditions.add(SeriesStore.fewerKeys(partition.batches(), limit(entries, maxBatches)));
    for (var entry : entries) {
      var number = comparesNames ? null : known.find(epoch, entry.series);
      if (number == null) {
        uncached.add(entry);
      } else {
        columns.add(new Numbered(number, entry.points));
      }
    }
  }

  /// The reads for [#build]. The counter must not be newer than the names.
  List<RangeQuery> queries() {
    var queries = new ArrayList<RangeQuery>();
    if (!uncached.isEmpty()) {
      queries.add(RangeQuery.of(Span.of(partition.counter())));
    }
    uncached.forEach(each -> queries.add(SeriesStore.keysOf(Span.prefix(prefix(each)), 1)));
    return queries;
  }

  private Bytes prefix(Entry entry) {
    return partition.namePrefix(entry.name, entry.series);
  }

  /// The number of batches at which the partition must be packed first. A read merges all batches
  /// of a series, so long columns lower it.
  static long limit(List<Entry> entries, long maxBatches) {
    int longest = 1;
    for (var each : entries) {
      longest = Math.max(longest, each.points.size());
    }
    return Math.min(maxBatches, SeriesWriter.MAX_POINTS / Math.min(BATCH_POINTS, longest));
  }

  /// Whether the operation gives numbers to new series.
  boolean creates() {
    return creates;
  }

  /// @param answers continues with those for [#queries]
  Operation build(Iterator<Result.Ranged> answers) {
    if (!comparesNames) {
      conditions.add(SeriesStore.changedAt(partition.epoch(), epoch.revision()));
    } else if (epoch.revision() == 0) {
      changes.add(
          SeriesStore.guarded(
              List.of(SeriesStore.put(partition.epoch(), Bytes.EMPTY)),
              SeriesStore.changedAt(partition.epoch(), 0)));
    }
    if (!uncached.isEmpty()) {
      resolve(answers);
    }
    encode();
    return new Operation.GuardedCommit(conditions, changes, List.of());
  }

  private void resolve(Iterator<Result.Ranged> answers) {
    var counter = answers.next();
    var unknown = new ArrayList<Entry>();
    for (var entry : uncached) {
      var found = answers.next().pairs();
      if (found.isEmpty()) {
        unknown.add(entry);
        continue;
      }
      var name = found.getFirst();
      long number = SeriesPartition.number(name.key());
      if (comparesNames || BlockExpiry.isMarked(name)) {
        conditions.add(SeriesStore.changedAt(name.key(), name.modRevision()));
      }
      if (BlockExpiry.isMarked(name)) {
        changes.add(SeriesStore.put(name.key(), entry.identity));
      } else if (epoch.revision() > 0) {
        known.add(epoch, entry.series, number);
      }
      columns.add(new Numbered(number, entry.points));
    }
    creates = !unknown.isEmpty();
    if (creates) {
      create(unknown, counter);
    }
  }

  /// Numbers follow the order of reads, so that these need fewer groups.
  private void create(List<Entry> unknown, Result.Ranged counter) {
    long next =
        counter.pairs().isEmpty() ? 0 : SeriesPartition.nextNumber(counter.pairs().getFirst());
    conditions.add(SeriesStore.changedAt(partition.counter(), SeriesStore.modRevision(counter)));
    unknown.sort(Comparator.comparing(Entry::name));
    for (var entry : unknown) {
      var name = prefix(entry).plus(SeriesPartition.digits(next));
      changes.add(SeriesStore.put(name, entry.identity));
      changes.add(SeriesStore.put(partition.numbered(next), name));
      columns.add(new Numbered(next++, entry.points));
    }
    changes.add(SeriesStore.put(partition.counter(), SeriesPartition.digits(next)));
  }

  private void encode() {
    columns.sort(Comparator.comparingLong(Numbered::number));
    var batch = new ColumnCodec.Encoder();
    for (var column : columns) {
      for (int first = 0; first < column.points.size(); first += BATCH_POINTS) {
        var part = column.points.slice(first, first + BATCH_POINTS);
        if (batch.count() + part.size() > BATCH_POINTS || batch.sizeBytes() >= BATCH_BYTES) {
          put(batch);
          batch = new ColumnCodec.Encoder();
        }
        batch.add(column.number, part);
      }
    }
    put(batch);
  }

  private void put(ColumnCodec.Encoder batch) {
    changes.add(
        SeriesStore.put(
            partition.batch(batch.lastMillis(), ThreadLocalRandom.current().nextLong()),
            batch.plain()));
  }
}

package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.series.points.ColumnCodec;
import io.concordkv.series.points.SeriesKeys;
import io.concordkv.series.points.SeriesPartition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Gatherers;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Deletes the expired blocks of a partition, and then the series without points.
///
/// An append does not write the name of a known series, so it must not cross the deletion:
///
/// - If the partition got no batch during the run, the name is deleted at once. This needs no room.
/// - Otherwise the run *marks* the name by a put. An append to a marked series puts the name again.
///   The next run deletes a name that is still marked and has no points.
final class BlockExpiry {
  private static final int COMMIT_SERIES = 128;

  /// Limit of the groups whose series one run deletes.
  private static final int MAX_GROUPS = 16_384;

  private final BlockEdits edits;
  private final SeriesStore store;
  private final SeriesPartition partition;

  /// For each group, the bits of the series without points.
  private final Map<Long, Integer> unused = new LinkedHashMap<>();

  BlockExpiry(BlockEdits edits) {
    this.edits = edits;
    store = edits.store;
    partition = edits.partition;
  }

  /// The mark is in the version, which an append reads without the disk.
  static boolean isMarked(KeyValue name) {
    return name.version() % 2 == 0;
  }

  /// Deletes values, and then series, whose points all lie before `oldestMillis`. It needs no room.
  void run(long oldestMillis, boolean unpacked) {
    edits.reserve(0);
    var batches = edits.batchKeys();
    var kept = new ArrayList<Bytes>();
    for (var batch : batches.pairs()) {
      if (unpacked
          && (!partition.batchesFrom(oldestMillis).contains(batch.key())
              || isOrphan(batch.key()))) {
        edits.delete(batch.key());
      } else {
        kept.add(batch.key());
      }
    }
    expireBlocks(oldestMillis);
    edits.flush();
    if (!unused.isEmpty()) {
      kept.stream()
          .gather(Gatherers.windowFixed(BlockEdits.READ_VALUES))
          .forEach(keys -> edits.values(keys).forEach(this::spare));
      unused.entrySet().stream()
          .flatMap(each -> numbers(each.getKey(), each.getValue()))
          .gather(Gatherers.windowFixed(COMMIT_SERIES))
          .forEach(some -> remove(some, batches.revision()));
    }
  }

  /// Whether all series of a batch are deleted. No later series gets their numbers.
  private boolean isOrphan(Bytes batch) {
    var at = ColumnCodec.batch(edits.values(List.of(batch)).getFirst());
    while (at.number() != ColumnCodec.Columns.END) {
      var rest = new Span(partition.numbered(at.number()), partition.numbers().end());
      var next = store.keys(rest, 1).pairs();
      long living =
          next.isEmpty() ? ColumnCodec.Columns.END : SeriesPartition.number(next.getFirst().key());
      while (at.number() < living) {
        at.advance();
      }
      if (!next.isEmpty() && at.number() == living) {
        return false;
      }
    }
    return true;
  }

  private void expireBlocks(long oldestMillis) {
    for (var scan = new GroupScan(store, partition); scan.nextGroup(); ) {
      int empty = scan.members();
      for (var block = scan.nextBlock(); block != null; block = scan.nextBlock()) {
        if (block.lastMillis() < oldestMillis || (block.members() & scan.members()) == 0) {
          edits.delete(block.key());
        } else {
          empty &= ~block.members();
        }
      }
      if (empty != 0 && unused.size() < MAX_GROUPS) {
        unused.put(scan.group(), empty);
      }
    }
  }

  private void spare(KeyValue batch) {
    for (var at = ColumnCodec.batch(batch); at.number() != ColumnCodec.Columns.END; at.advance()) {
      int bit = SeriesPartition.bit(at.number());
      unused.computeIfPresent(SeriesPartition.group(at.number()), (_, bits) -> bits & ~bit);
    }
  }

  private Stream<Bytes> numbers(long group, int bits) {
    return LongStream.range(
            group * SeriesPartition.GROUP_SERIES, (group + 1) * SeriesPartition.GROUP_SERIES)
        .filter(number -> (bits & SeriesPartition.bit(number)) != 0)
        .mapToObj(partition::numbered);
  }

  /// @param revision at which these series had no points
  private void remove(List<Bytes> numbered, long revision) {
    var queries =
        edits.values(numbered).stream()
            .map(each -> SeriesStore.keysOf(Span.of(nameKey(each)), 1))
            .toList();
    var names =
        store.readAll(queries).stream()
            .flatMap(found -> found.pairs().stream())
            .filter(name -> name.modRevision() <= revision)
            .toList();
    var noAppend =
        new Compare(
            partition.batches(),
            Compare.Target.MOD,
            Compare.Result.LESS,
            revision + 1,
            Bytes.EMPTY);
    if (!names.isEmpty()
        && !commit(names.stream().map(this::deletion), edits.unchanged(), noAppend)
        && !commit(
            names.stream().map(name -> isMarked(name) ? deletion(name) : mark(name)),
            edits.unchanged())) {
      throw new BlockEdits.Overtaken();
    }
  }

  private Bytes nameKey(KeyValue numbered) {
    var name = numbered.value();
    if (!SeriesKeys.NAMES.contains(name)
        || !partition.numbered(SeriesPartition.number(name)).equals(numbered.key())) {
      throw SeriesKeys.foreign(numbered.key());
    }
    return name;
  }

  private Operation deletion(KeyValue name) {
    return ifUnchanged(
        name,
        SeriesStore.delete(Span.of(name.key())),
        SeriesStore.delete(Span.of(partition.numbered(SeriesPartition.number(name.key())))));
  }

  private static Operation mark(KeyValue name) {
    return ifUnchanged(
        name, new Operation.Put(name.key(), Bytes.EMPTY, 0, false, /* ignoreValue= */ true, false));
  }

  private static Operation ifUnchanged(KeyValue name, Operation... changes) {
    return SeriesStore.guarded(
        List.of(changes), SeriesStore.changedAt(name.key(), name.modRevision()));
  }

  private boolean commit(Stream<Operation> changes, Compare... conditions) {
    var all = Stream.concat(changes, Stream.of(SeriesStore.delete(Span.of(partition.epoch()))));
    return store.rewrite(SeriesStore.guarded(all.toList(), conditions)).succeeded();
  }
}

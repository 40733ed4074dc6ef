package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.series.points.BlockKey;
import io.concordkv.series.points.ColumnCodec;
import io.concordkv.series.points.GroupPoints;
import io.concordkv.series.points.SeriesPartition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.stream.Gatherers;

/// Moves the points of a partition from its batches into blocks.
///
/// 1. Read the oldest batches: as many as the memory permits.
/// 2. For each group, write new blocks. Only points within the period of a block rewrite it.
///    Readers see no change, since the batches still win.
/// 3. Delete the batches, oldest first. After a crash, the next run writes the same points again.
final class BlockPacker {
  /// The highest limit of the batches in a partition.
  static final int MAX_BATCHES = 2048;

  /// More batches than appends can make: the last one may exceed the limit.
  static final int MAX_LISTED = 2 * MAX_BATCHES;

  /// Limit of the points that one pass adds to a group.
  private static final int GROUP_POINTS = 64_000;

  /// The memory of a decoded point that is a column of its own.
  private static final int POINT_BYTES = 96;

  private static final int GROUP_BYTES = 80;
  private static final int PAIR_BYTES = 400;

  private final BlockEdits edits;

  BlockPacker(BlockEdits edits) {
    this.edits = edits;
  }

  /// Packs the present batches if there are at least `least`.
  void packAt(long least) {
    var rest =
        edits.batchKeys().pairs().stream()
            .sorted(Comparator.comparingLong(KeyValue::createRevision))
            .map(KeyValue::key)
            .toList();
    if (rest.size() < least) {
      return;
    }
    while (!rest.isEmpty()) {
      var batches = load(rest);
      var columns = batches.stream().map(ColumnCodec::batch).toList();
      for (long next = lowest(columns); next != ColumnCodec.Columns.END; next = lowest(columns)) {
        insert(GroupPoints.read(SeriesPartition.group(next), columns));
      }
      batches.forEach(each -> edits.retire(each.key()));
      edits.flush();
      rest = rest.subList(batches.size(), rest.size());
    }
  }

  private static long lowest(List<ColumnCodec.Columns> batches) {
    long lowest = ColumnCodec.Columns.END;
    for (var each : batches) {
      lowest = Math.min(lowest, each.number());
    }
    return lowest;
  }

  /// Reads the first batches, at least one.
  private List<KeyValue> load(List<Bytes> keys) {
    var batches = new ArrayList<KeyValue>();
    var counts = new HashMap<Long, Integer>();
    long bytes = (long) BlockEdits.READ_VALUES * BatchCommit.BATCH_BYTES;
    long largest = 0;
    edits.reserve(bytes);
    for (var some : keys.stream().gather(Gatherers.windowFixed(BlockEdits.READ_VALUES)).toList()) {
      for (var batch : edits.values(some)) {
        for (var at = ColumnCodec.batch(batch);
            at.number() != ColumnCodec.Columns.END;
            at.advance()) {
          largest =
              Math.max(
                  largest,
                  counts.merge(SeriesPartition.group(at.number()), at.count(), Integer::sum));
        }
        bytes += PAIR_BYTES + batch.value().length();
        long needed = bytes + largest * POINT_BYTES + (long) counts.size() * GROUP_BYTES;
        if (batches.isEmpty()) {
          edits.reserve(needed);
        } else if (largest > GROUP_POINTS || !edits.tryReserve(needed)) {
          return batches;
        }
        batches.add(batch);
      }
    }
    return batches;
  }

  /// Each step ends behind the blocks that it changes, so the next one needs no commit before it.
  private void insert(GroupPoints points) {
    for (var rest = points; rest.count() > 0; ) {
      var found =
          edits.store.keys(edits.partition.blocksFrom(rest.group(), rest.firstMillis()), 1).pairs();
      var block = found.isEmpty() ? null : BlockKey.parse(found.getFirst().key());
      if (block == null || rest.firstMillis() < block.firstMillis()) {
        long last = block == null ? Long.MAX_VALUE : block.firstMillis() - 1;
        rest.upTo(last).divide(edits.blockPoints).forEach(part -> edits.replace(List.of(), part));
        rest = rest.after(last);
      } else {
        edits.replace(
            List.of(block), edits.read(List.of(block)).with(rest.upTo(block.lastMillis())));
        rest = rest.after(block.lastMillis());
      }
    }
  }
}

package io.concordkv.series;

import io.concordkv.series.points.BlockKey;
import io.concordkv.series.points.ColumnCodec;
import java.util.ArrayDeque;
import java.util.List;
import java.util.stream.Stream;

/// Joins small neighbouring blocks of a partition, and erases the points of deleted series and
/// those that expired long ago.
///
/// A block joins the following ones only when they have half of its size. So a point is rewritten a
/// few times, however often its group is packed.
final class BlockMerger {
  /// Fewer blocks are joined only if that fills half of a block.
  private static final int MIN_BLOCKS = 4;

  private static final int MAX_BLOCKS = 64;

  /// Limit of the planned runs. The sizes of those that can still join halve from each to the next.
  private static final int MAX_RUNS = 32;

  private record Run(List<BlockKey> blocks, int count) {}

  private final BlockEdits edits;
  private final long oldestMillis;
  private final long periodMillis;
  private final GroupScan scan;
  private final ArrayDeque<Run> runs = new ArrayDeque<>();

  /// @param periodMillis limit of the period of a joined block, which expires only as a whole
  BlockMerger(BlockEdits edits, long oldestMillis, long periodMillis) {
    this.oldestMillis = oldestMillis;
    this.edits = edits;
    this.periodMillis = periodMillis;
    scan = new GroupScan(edits.store, edits.partition);
  }

  void run() {
    while (scan.nextGroup()) {
      for (var block = scan.nextBlock(); block != null; ) {
        var run = new Run(List.of(block), block.count());
        block = scan.nextBlock();
        // The last block stays small, since late points often rewrite it.
        while (block != null && !runs.isEmpty() && joins(runs.getLast(), run)) {
          var earlier = runs.removeLast();
          run =
              new Run(
                  Stream.concat(earlier.blocks.stream(), run.blocks.stream()).toList(),
                  earlier.count + run.count);
        }
        runs.add(run);
        while (runs.size() > (block == null ? 0 : MAX_RUNS)) {
          write(runs.removeFirst());
        }
      }
    }
  }

  private boolean joins(Run earlier, Run later) {
    return earlier.count <= 2 * later.count
        && earlier.count + later.count <= edits.blockPoints
        && earlier.blocks.size() + later.blocks.size() <= MAX_BLOCKS
        && later.blocks.getLast().lastMillis() - earlier.blocks.getFirst().firstMillis()
            <= periodMillis;
  }

  private void write(Run run) {
    if (run.blocks.size() >= (run.count > edits.blockPoints / 2 ? 2 : MIN_BLOCKS)
        || oldestMillis - run.blocks.getFirst().firstMillis() > periodMillis
        || run.blocks.stream().anyMatch(each -> (each.members() & ~scan.members()) != 0)) {
      edits.reserve(ColumnCodec.MAX_BYTES);
      edits.replace(
          run.blocks, edits.read(run.blocks).only(scan.members()).after(oldestMillis - 1));
    }
  }
}

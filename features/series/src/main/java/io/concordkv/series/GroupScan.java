package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.series.points.BlockKey;
import io.concordkv.series.points.SeriesPartition;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Visits the groups of a partition that have series or blocks. It reads only keys, page by page.
final class GroupScan {
  private static final int PAGE_KEYS = 512;

  private final SeriesStore store;
  private final KeyPages numbers;
  private final KeyPages blocks;
  private long group;
  private int members;

  GroupScan(SeriesStore store, SeriesPartition partition) {
    this.store = store;
    numbers = new KeyPages(partition.numbers());
    blocks = new KeyPages(partition.blocks());
  }

  /// Moves to the next group, after all blocks of this one. Returns false at the end.
  boolean nextGroup() {
    var block = peekBlock();
    group = Math.min(groupOfNextNumber(), block == null ? Long.MAX_VALUE : block.group());
    members = 0;
    while (group != Long.MAX_VALUE && groupOfNextNumber() == group) {
      members |= SeriesPartition.bit(SeriesPartition.number(numbers.page.remove()));
    }
    return group != Long.MAX_VALUE;
  }

  long group() {
    return group;
  }

  /// The [bits][SeriesPartition#bit] of the series in the group that are not deleted.
  int members() {
    return members;
  }

  /// The next block of the group, in time order; null at the end.
  @Nullable BlockKey nextBlock() {
    var block = peekBlock();
    if (block == null || block.group() != group) {
      return null;
    }
    blocks.page.remove();
    return block;
  }

  private long groupOfNextNumber() {
    var key = numbers.peek();
    return key == null ? Long.MAX_VALUE : SeriesPartition.group(SeriesPartition.number(key));
  }

  private @Nullable BlockKey peekBlock() {
    var key = blocks.peek();
    return key == null ? null : BlockKey.parse(key);
  }

  private final class KeyPages {
    private final ArrayDeque<Bytes> page = new ArrayDeque<>();
    private @Nullable Span rest;

    KeyPages(Span span) {
      rest = span;
    }

    @Nullable Bytes peek() {
      var span = rest;
      if (page.isEmpty() && span != null) {
        var found = store.keys(span, PAGE_KEYS);
        found.pairs().forEach(each -> page.add(each.key()));
        rest = found.more() ? new Span(page.getLast().successor(), span.end()) : null;
      }
      return page.peek();
    }
  }
}

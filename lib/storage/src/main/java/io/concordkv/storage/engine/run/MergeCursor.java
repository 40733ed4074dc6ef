package io.concordkv.storage.engine.run;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A scan of a [MergingIterator] within a range. Values are read on demand, so a scan of keys alone
/// reads no value files.
public final class MergeCursor implements Cursor {
  /// A shorter run of tombstones is cheaper to pass again than to record.
  private static final int MIN_REPORTED_STEPS = 16;

  private final TombstoneCache.Snapshot known;
  private final MergingIterator merge;
  private final KeyRange range;
  private final boolean ascending;
  private final @Nullable View owned;

  /// Whether the cursor has left its position before the first key.
  private boolean started;

  /// Whether the cursor has passed its range or is closed.
  private boolean ended;

  /// The current value, or null until it is read.
  private @Nullable Bytes value;

  /// @param owned closed with the cursor
  /// @param known the empty ranges of the content that `merge` reads
  public MergeCursor(
      MergingIterator merge,
      KeyRange range,
      Order order,
      @Nullable View owned,
      TombstoneCache.Snapshot known) {
    this.known = known;
    this.merge = merge;
    merge.showDeleted();
    this.range = range;
    this.ascending = order == Order.ASCENDING;
    this.owned = owned;
    this.ended = range.isEmpty();
  }

  @Override
  public boolean next() {
    if (ended) {
      return false;
    }
    if (!started) {
      return start(range.from(), range.to());
    }
    merge.step();
    return settle(null);
  }

  @Override
  public boolean seek(Bytes key) {
    if (ended) {
      return false;
    }
    if (!started) {
      var to = range.to();
      boolean late = to != null && key.compareTo(to) >= 0;
      return start(
          key.compareTo(range.from()) < 0 ? range.from() : key, late ? to : key.successor());
    }
    int ahead = key.compareTo(merge.key());
    Check.that(ascending ? ahead >= 0 : ahead <= 0, "a cursor never goes back");
    merge.advance(key);
    return settle(null);
  }

  @Override
  public Bytes key() {
    return merge.key();
  }

  @Override
  public Bytes value() {
    var known = value;
    if (known == null) {
      known = Objects.requireNonNull(merge.value(), "a cursor stands on no deleted key");
      value = known;
    }
    return known;
  }

  @Override
  public Bytes valueHead() {
    var reference = merge.reference();
    return reference != null && reference.hasHead() ? reference.head() : value();
  }

  @Override
  public int valueLength() {
    var reference = merge.reference();
    return reference != null && reference.hasHead() ? reference.valueBytes() : value().length();
  }

  @Override
  public void close() {
    ended = true;
    if (owned != null) {
      owned.close();
    }
  }

  private boolean start(Bytes from, @Nullable Bytes to) {
    started = true;
    if (ascending) {
      merge.toCeiling(from);
    } else {
      merge.toLower(to);
    }
    return settle(ascending ? from : to);
  }

  private boolean settle(@Nullable Bytes bound) {
    value = null;
    ended = !atEntry() || (merge.deletes() && !passTombstones(bound));
    return !ended;
  }

  /// Moves from a tombstone to the next key with a value. Returns whether there is one.
  ///
  /// @param bound where the scan has just started, or null. A range from there joins those whose
  ///   tombstones a compaction has dropped, which would otherwise fill the cache.
  private boolean passTombstones(@Nullable Bytes bound) {
    var first = merge.key();
    Bytes last;
    long steps = 0;
    long tombstones = 0;
    do {
      last = merge.key();
      var gap = known.around(last);
      if (gap == null) {
        merge.step();
      } else {
        skip(gap);
      }
      steps++;
      tombstones += gap == null ? 1 : gap.tombstones();
    } while (atEntry() && merge.deletes());
    if (steps >= MIN_REPORTED_STEPS) {
      // The caller may reuse the array of the bound.
      var start =
          bound != null ? Bytes.wrap(bound.toArray()) : ascending ? first : first.successor();
      known.report(ascending ? start : last, ascending ? last.successor() : start, tombstones);
    }
    return atEntry();
  }

  private void skip(KeyGaps.Gap gap) {
    merge.advance(ascending ? gap.to() : gap.from());
    if (!ascending && merge.valid() && merge.key().equals(gap.from())) {
      merge.step();
    }
  }

  private boolean atEntry() {
    return merge.valid() && inRange(merge.key());
  }

  private boolean inRange(Bytes key) {
    var to = range.to();
    return ascending
        ? to == null || key.compareTo(to) < 0
        : range.from().isEmpty() || key.compareTo(range.from()) >= 0;
  }
}

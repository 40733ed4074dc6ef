package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.run.RangeTombstones;
import io.concordkv.storage.engine.run.SortedRun;
import org.jspecify.annotations.Nullable;

/// The keys of a memtable. Those that a later range deletion covers are hidden, or are tombstones.
final class RangedRun implements SortedRun {
  private final VersionedRun walk;
  private final MemtableRanges ranges;
  private final boolean hides;

  RangedRun(VersionedRun walk, MemtableRanges ranges, boolean hides) {
    this.hides = hides;
    this.walk = walk;
    this.ranges = ranges;
  }

  @Override
  public boolean valid() {
    return walk.valid();
  }

  @Override
  public void toCeiling(Bytes key) {
    walk.toCeiling(key);
    forward();
  }

  @Override
  public void toLower(@Nullable Bytes key) {
    walk.toLower(key);
    back();
  }

  @Override
  public void next() {
    walk.next();
    forward();
  }

  @Override
  public void previous() {
    walk.previous();
    back();
  }

  @Override
  public Bytes key() {
    return walk.key();
  }

  @Override
  public @Nullable Bytes value() {
    return !hides && isDeleted() ? null : walk.value();
  }

  @Override
  public RangeTombstones deletions() {
    return ranges.united();
  }

  private void forward() {
    while (hides && isDeleted()) {
      walk.next();
    }
  }

  private void back() {
    while (hides && isDeleted()) {
      walk.previous();
    }
  }

  private boolean isDeleted() {
    return walk.valid() && walk.sequence() < ranges.sequenceAt(walk.key());
  }
}

package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.ComputedPairs;
import org.jspecify.annotations.Nullable;

/// A position among computed pairs.
final class ComputedRun implements VersionedRun {
  private final ComputedPairs pairs;
  private final long sequence;
  private final long size;

  /// The current position. It is outside the key-value pairs if the run is not valid.
  private long at = -1;

  /// The key at that position, or empty.
  private Bytes key = Bytes.EMPTY;

  ComputedRun(ComputedPairs pairs, long sequence) {
    this.pairs = pairs;
    this.sequence = sequence;
    size = pairs.size();
  }

  @Override
  public boolean valid() {
    return at >= 0 && at < size;
  }

  @Override
  public void toCeiling(Bytes from) {
    move(pairs.ceiling(from));
  }

  @Override
  public void toLower(@Nullable Bytes to) {
    move((to == null ? size : pairs.ceiling(to)) - 1);
  }

  @Override
  public void next() {
    move(at + 1);
  }

  @Override
  public void previous() {
    move(at - 1);
  }

  @Override
  public Bytes key() {
    return key;
  }

  @Override
  public Bytes value() {
    return pairs.value(at);
  }

  @Override
  public long sequence() {
    return sequence;
  }

  private void move(long to) {
    at = to;
    key = valid() ? pairs.key(at) : Bytes.EMPTY;
  }
}

package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import org.jspecify.annotations.Nullable;

/// Two runs as one. If both have a key, the version with the higher sequence number counts.
final class LayeredRun implements VersionedRun {
  private final VersionedRun one;
  private final VersionedRun other;

  /// The run that has the current key.
  private VersionedRun current;

  /// Whether both runs are at or above the current key, otherwise at or below.
  private boolean ascending = true;

  LayeredRun(VersionedRun one, VersionedRun other) {
    this.one = one;
    this.other = other;
    current = one;
  }

  @Override
  public boolean valid() {
    return current.valid();
  }

  @Override
  public void toCeiling(Bytes key) {
    one.toCeiling(key);
    other.toCeiling(key);
    ascending = true;
    choose();
  }

  @Override
  public void toLower(@Nullable Bytes key) {
    one.toLower(key);
    other.toLower(key);
    ascending = false;
    choose();
  }

  @Override
  public void next() {
    var key = current.key();
    if (!ascending) {
      toCeiling(key.successor());
      return;
    }
    pass(one, key);
    pass(other, key);
    choose();
  }

  @Override
  public void previous() {
    var key = current.key();
    if (ascending) {
      toLower(key);
      return;
    }
    pass(one, key);
    pass(other, key);
    choose();
  }

  private void pass(VersionedRun run, Bytes key) {
    if (run.valid() && run.key().equals(key)) {
      if (ascending) {
        run.next();
      } else {
        run.previous();
      }
    }
  }

  private void choose() {
    if (!one.valid() || !other.valid()) {
      current = one.valid() ? one : other;
      return;
    }
    int order = one.key().compareTo(other.key());
    boolean first = order == 0 ? one.sequence() > other.sequence() : ascending == order < 0;
    current = first ? one : other;
  }

  @Override
  public Bytes key() {
    return current.key();
  }

  @Override
  public @Nullable Bytes value() {
    return current.value();
  }

  @Override
  public boolean deletes() {
    return current.deletes();
  }

  @Override
  public long sequence() {
    return current.sequence();
  }
}

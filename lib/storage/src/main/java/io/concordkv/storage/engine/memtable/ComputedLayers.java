package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.ComputedPairs;
import org.jspecify.annotations.Nullable;

/// The computed pairs of a memtable, each set with the sequence number of its batch. Immutable.
final class ComputedLayers {
  static final ComputedLayers NONE = new ComputedLayers(null, null, 0, 0);

  /// The earlier sets; null only in [#NONE].
  private final @Nullable ComputedLayers older;

  private final @Nullable ComputedPairs newest;
  private final long sequence;
  private final long pairs;

  private ComputedLayers(
      @Nullable ComputedLayers older, @Nullable ComputedPairs newest, long sequence, long pairs) {
    this.older = older;
    this.newest = newest;
    this.sequence = sequence;
    this.pairs = pairs;
  }

  ComputedLayers with(ComputedPairs added, long at) {
    return new ComputedLayers(this, added, at, pairs + added.size());
  }

  boolean isEmpty() {
    return newest == null;
  }

  /// The number of all pairs.
  long pairs() {
    return pairs;
  }

  /// The newer one of `single` and the computed pair of `key` that is visible at `limit`.
  @Nullable KeyVersion newer(@Nullable KeyVersion single, Bytes key, long limit) {
    for (var layer = this; layer != null && layer.newest != null; layer = layer.older) {
      if (single != null && single.sequence() > layer.sequence) {
        return single;
      }
      long at = layer.sequence > limit ? -1 : layer.newest.find(key);
      if (at >= 0) {
        return new KeyVersion(layer.sequence, layer.newest.value(at));
      }
    }
    return single;
  }

  /// Merges `single` with the pairs that are visible at `limit`.
  VersionedRun over(VersionedRun single, long limit) {
    if (older == null || newest == null) {
      return single;
    }
    var below = older.over(single, limit);
    return sequence > limit ? below : new LayeredRun(below, new ComputedRun(newest, sequence));
  }
}

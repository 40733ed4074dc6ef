package io.concordkv.embedded.map;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import java.util.Objects;

/// The stored keys of a map or of a submap, in ascending order.
record MapBounds(Bytes low, boolean lowInclusive, Bytes high, boolean highInclusive) {
  static MapBounds of(Bytes prefix) {
    return new MapBounds(prefix, true, Objects.requireNonNull(prefix.prefixEnd()), false);
  }

  KeyRange range() {
    return new KeyRange(
        lowInclusive ? low : low.successor(), highInclusive ? high.successor() : high);
  }

  boolean contains(Bytes key) {
    return key.compareTo(low) >= (lowInclusive ? 0 : 1)
        && high.compareTo(key) >= (highInclusive ? 0 : 1);
  }

  /// The part above `key`, which may lie outside.
  MapBounds above(Bytes key, boolean inclusive) {
    int order = key.compareTo(low);
    return order > 0 || (order == 0 && !inclusive)
        ? new MapBounds(key, inclusive, high, highInclusive)
        : this;
  }

  /// The part below `key`, which may lie outside.
  MapBounds below(Bytes key, boolean inclusive) {
    int order = key.compareTo(high);
    return order < 0 || (order == 0 && !inclusive)
        ? new MapBounds(low, lowInclusive, key, inclusive)
        : this;
  }

  /// Returns `key` if a submap may end there. An exclusive bound may equal an exclusive one.
  Bytes checkBound(Bytes key, boolean inclusive) {
    if (contains(key) || (!inclusive && (key.equals(low) || key.equals(high)))) {
      return key;
    }
    throw new IllegalArgumentException("the key is outside the range of this submap");
  }
}

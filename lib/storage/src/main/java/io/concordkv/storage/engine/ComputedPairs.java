package io.concordkv.storage.engine;

import io.concordkv.base.Bytes;

/// Sorted pairs that are computed when they are read, for [WriteBatch#putAll]. So a batch with a
/// million regular pairs needs neither time nor memory for each of them.
///
/// Immutable. Any number of threads read it at the same time.
public interface ComputedPairs {
  /// The number of pairs.
  long size();

  /// The total length of all keys and values.
  long bytes();

  /// The key at position `at`, from 0 to [#size()] - 1. Keys ascend, without duplicates.
  Bytes key(long at);

  /// The value that belongs to [#key(long)] at the same position.
  Bytes value(long at);

  /// The position of the first key at or above `key`; [#size()] if there is none.
  default long ceiling(Bytes key) {
    long low = 0;
    long high = size();
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (key(middle).compareTo(key) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /// The position of `key`; -1 if there is no such pair.
  default long find(Bytes key) {
    long at = ceiling(key);
    return at < size() && key(at).equals(key) ? at : -1;
  }
}

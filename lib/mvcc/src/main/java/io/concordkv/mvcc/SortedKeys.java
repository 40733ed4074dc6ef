package io.concordkv.mvcc;

import io.concordkv.base.Bytes;
import java.util.List;

/// An immutable list of keys in ascending order. Any thread may read it.
public interface SortedKeys {
  int size();

  Bytes get(int at);

  /// The position of the first key at or above `key`; [#size()] if there is none.
  int ceiling(Bytes key);

  /// @param keys in ascending order; not changed afterwards
  static SortedKeys of(List<Bytes> keys) {
    return new SortedKeys() {
      @Override
      public int size() {
        return keys.size();
      }

      @Override
      public Bytes get(int at) {
        return keys.get(at);
      }

      @Override
      public int ceiling(Bytes key) {
        int low = 0;
        int high = keys.size();
        while (low < high) {
          int middle = (low + high) >>> 1;
          if (keys.get(middle).compareTo(key) < 0) {
            low = middle + 1;
          } else {
            high = middle;
          }
        }
        return low;
      }
    };
  }
}

package io.concordkv.storage.engine;

import io.concordkv.base.Bytes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The content of an engine at one point in time. Reads may touch the disk. Several threads may
/// read one view; the last one closes it. A view keeps memory and files in use until then, so close
/// it soon.
public interface View extends AutoCloseable {
  /// Returns the value of `key`, or null if it does not exist.
  ///
  /// @throws io.concordkv.base.CorruptionError if the stored data is damaged
  @Nullable Bytes get(Bytes key);

  /// The values of `keys` in the same order, from one consistent state; null for each missing key.
  default List<@Nullable Bytes> getAll(List<Bytes> keys) {
    var values = new ArrayList<@Nullable Bytes>(keys.size());
    for (var key : keys) {
      values.add(get(key));
    }
    return values;
  }

  /// The pairs of `range` in `order`. The cursor must be closed before the view.
  Cursor scan(KeyRange range, Order order);

  /// The pairs of `range` in `order`, for a long scan whose data is not read again soon: it stays
  /// out of caches.
  default Cursor scanOnce(KeyRange range, Order order) {
    return scan(range, order);
  }

  /// The number of pairs in `range`. Scans the range unless the engine has a faster way.
  default long count(KeyRange range) {
    long count = 0;
    try (var cursor = scan(range, Order.ASCENDING)) {
      while (cursor.next()) {
        count++;
      }
    }
    return count;
  }

  @Override
  void close();
}

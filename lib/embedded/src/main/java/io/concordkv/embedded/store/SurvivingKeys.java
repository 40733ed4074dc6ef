package io.concordkv.embedded.store;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.lock.KeyRangeSet;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteBatch;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Finds stored keys that a batch leaves in place.
public final class SurvivingKeys {
  private final KeyRangeSet removed = new KeyRangeSet();

  /// @param putsRemove whether an overwritten key counts as removed
  public SurvivingKeys(WriteBatch batch, boolean putsRemove) {
    for (var change : batch.changes()) {
      if (putsRemove || !(change instanceof WriteBatch.Change.Put)) {
        removed.add(
            switch (change) {
              case WriteBatch.Change.Single one -> new KeyRange(one.key(), one.key().successor());
              case WriteBatch.Change.DeleteRange(var range) -> range;
            });
      }
    }
  }

  /// Returns a copy of the entries in `byKey` whose keys the batch removes.
  public <V> Map<Bytes, V> removedFrom(NavigableMap<Bytes, V> byKey) {
    var found = new TreeMap<Bytes, V>();
    for (var range : removed.ranges()) {
      var to = range.to();
      found.putAll(to == null ? byKey.tailMap(range.from()) : byKey.subMap(range.from(), to));
    }
    return found;
  }

  /// Returns the last surviving key with `prefix` in `view`, or null if there is none. The search
  /// is descending because queues have their tombstones at the start.
  public @Nullable Bytes last(View view, Bytes prefix) {
    var range = KeyRange.prefix(prefix);
    var cleared = removed.rangeOf(prefix);
    if (cleared != null && cleared.contains(range)) {
      return null;
    }
    try (var cursor = view.scan(range, Order.DESCENDING)) {
      while (cursor.next()) {
        if (!removed.covers(cursor.key())) {
          return cursor.key().detached();
        }
      }
      return null;
    }
  }
}

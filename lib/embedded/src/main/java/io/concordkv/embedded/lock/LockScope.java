package io.concordkv.embedded.lock;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The keys to lock, granted all at once: single keys, or a range with every key that can be in it.
///
/// @param keys sorted and distinct
public record LockScope(LockMode mode, List<Bytes> keys, @Nullable KeyRange range) {
  public static LockScope key(LockMode mode, Bytes key) {
    return new LockScope(mode, List.of(key), null);
  }

  public static LockScope range(LockMode mode, KeyRange range) {
    return new LockScope(mode, List.of(), range);
  }

  /// The exclusive lock for the writes in `batch`. Several ranges become one that includes the keys
  /// between them.
  static LockScope ofWrites(WriteBatch batch) {
    var keys = new TreeSet<Bytes>();
    KeyRange hull = null;
    for (var change : batch.changes()) {
      switch (change) {
        case WriteBatch.Change.Single single -> keys.add(single.key());
        case WriteBatch.Change.DeleteRange(var range) -> hull = hull(hull, range);
      }
    }
    return new LockScope(LockMode.EXCLUSIVE, List.copyOf(keys), hull);
  }

  private static KeyRange hull(@Nullable KeyRange one, KeyRange other) {
    if (one == null) {
      return other;
    }
    var from = one.from().compareTo(other.from()) <= 0 ? one.from() : other.from();
    var end = one.to();
    var to = other.to();
    return new KeyRange(from, end == null || to == null ? null : end.compareTo(to) >= 0 ? end : to);
  }

  public List<KeyRange> ranges() {
    return range == null ? List.of() : List.of(range);
  }

  /// Whether two owners cannot hold both locks at once.
  boolean conflictsWith(LockScope other) {
    if (!mode.conflictsWith(other.mode)) {
      return false;
    }
    for (var key : keys) {
      if (other.contains(key)) {
        return true;
      }
    }
    return range != null
        && (other.keys.stream().anyMatch(range::contains)
            || (other.range != null && range.overlaps(other.range)));
  }

  /// Whether the lock includes `key`.
  boolean contains(Bytes key) {
    return Collections.binarySearch(keys, key) >= 0 || (range != null && range.contains(key));
  }

  /// The part of `map` with keys in `range`, which must not be empty.
  static <T> SortedMap<Bytes, T> inRange(TreeMap<Bytes, T> map, KeyRange range) {
    var to = range.to();
    return to == null ? map.tailMap(range.from()) : map.subMap(range.from(), to);
  }

  static String describe(KeyRange range) {
    return range.to() == null
        ? "all keys from '" + range.from() + "' on"
        : "the keys from '" + range.from() + "' to '" + range.to() + "'";
  }

  @Override
  public String toString() {
    if (range != null) {
      return describe(range);
    }
    return keys.size() == 1
        ? keys.getFirst().toString()
        : keys.getFirst() + " and " + (keys.size() - 1) + " more keys";
  }
}

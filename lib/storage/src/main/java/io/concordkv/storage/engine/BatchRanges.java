package io.concordkv.storage.engine;

import io.concordkv.base.Bytes;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The ranges that a batch has deleted so far, so that overlapping ranges delete each key once.
final class BatchRanges {
  /// The end of each range by its start. They neither overlap nor touch.
  private final TreeMap<Bytes, End> ends = new TreeMap<>();

  /// @param key the end of a range, or null if it is after all keys
  private record End(@Nullable Bytes key) {
    boolean isBehind(Bytes other) {
      return key == null || key.compareTo(other) > 0;
    }
  }

  /// Adds the non-empty `range` and passes to `each` the keys of `content` in it that no earlier
  /// range contains.
  void add(View content, KeyRange range, Consumer<Bytes> each) {
    try (var cursor = content.scan(range, Order.ASCENDING)) {
      for (boolean more = cursor.next(); more; ) {
        var before = ends.floorEntry(cursor.key());
        if (before == null || !before.getValue().isBehind(cursor.key())) {
          each.accept(cursor.key());
          more = cursor.next();
        } else {
          var end = before.getValue().key;
          more = end != null && cursor.seek(end);
        }
      }
    }
    merge(range.from(), new End(range.to()));
  }

  private void merge(Bytes from, End to) {
    var start = from;
    var end = to;
    var before = ends.floorEntry(from);
    if (before != null && !isBefore(before.getValue(), from)) {
      start = before.getKey();
    }
    for (var next = ends.ceilingEntry(start);
        next != null && !isBefore(end, next.getKey());
        next = ends.ceilingEntry(start)) {
      var other = next.getValue().key;
      end =
          other == null || (end.key != null && other.compareTo(end.key) > 0)
              ? next.getValue()
              : end;
      ends.remove(next.getKey());
    }
    ends.put(start, end);
  }

  private static boolean isBefore(End end, Bytes key) {
    return end.key != null && end.key.compareTo(key) < 0;
  }
}

package io.concordkv.node.keyed;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The union of spans. Adding a span and testing for an overlap take logarithmic time, amortized.
final class SpanUnion {
  /// The exclusive end of each interval by its start, or null for an interval without an end. The
  /// intervals are not empty, and do not overlap.
  private final TreeMap<Bytes, @Nullable Bytes> ends = new TreeMap<>();

  void add(Span span) {
    if (span.isEmpty()) {
      return;
    }
    var before = ends.floorEntry(span.key());
    var start =
        before != null && isBefore(span.key(), before.getValue()) ? before.getKey() : span.key();
    var end = span.upper();
    for (var next = ends.ceilingEntry(start);
        next != null && isBefore(next.getKey(), end);
        next = ends.ceilingEntry(start)) {
      end = end != null && isBefore(end, next.getValue()) ? next.getValue() : end;
      ends.remove(next.getKey());
    }
    ends.put(start, end);
  }

  boolean overlaps(Span span) {
    var end = span.upper();
    var last = end == null ? ends.lastEntry() : ends.lowerEntry(end);
    return !span.isEmpty() && last != null && isBefore(span.key(), last.getValue());
  }

  private static boolean isBefore(Bytes key, @Nullable Bytes end) {
    return end == null || key.compareTo(end) < 0;
  }
}

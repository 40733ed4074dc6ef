package io.concordkv.node.auth;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The union of spans of keys. Adjacent spans count as one.
final class KeySet {
  /// Disjoint spans with a gap between them, by their first key.
  private final TreeMap<Bytes, Span> spans = new TreeMap<>();

  KeySet(List<Span> union) {
    var sorted = new ArrayList<>(union);
    sorted.removeIf(Span::isEmpty);
    sorted.sort(Comparator.comparing(Span::key));
    for (var span : sorted) {
      var last = spans.isEmpty() ? null : spans.lastEntry().getValue();
      var joined = last == null ? null : join(last, span);
      if (joined == null) {
        spans.put(span.key(), span);
      } else {
        spans.put(joined.key(), joined);
      }
    }
  }

  /// Whether the union contains all keys of `span`. A span without keys, whose end is not above its
  /// key, counts as the keys from the end to the key, as in etcd.
  boolean contains(Span span) {
    var below = spans.floorEntry(span.key());
    if (below == null || !below.getValue().contains(span.key())) {
      return false;
    }
    return span.isEmpty()
        ? below.getKey().compareTo(span.end()) <= 0
        : reaches(below.getValue(), span);
  }

  /// The parts of the range `span` that the union contains, in order.
  List<Span> within(Span span) {
    return new KeySet(gaps(span)).gaps(span);
  }

  /// The parts of `span` that the union does not contain, in order.
  List<Span> gaps(Span span) {
    if (span.single()) {
      return contains(span) ? List.of() : List.of(span);
    }
    var gaps = new ArrayList<Span>();
    var from = span.key();
    for (var own : spans.values()) {
      if (own.overlaps(span)) {
        if (from.compareTo(own.key()) < 0) {
          gaps.add(new Span(from, own.key()));
        }
        var upper = own.upper();
        if (upper == null || reaches(own, span)) {
          return gaps;
        }
        from = upper;
      }
    }
    gaps.add(new Span(from, span.end()));
    return gaps;
  }

  /// Returns null if there is a gap between `first` and the later `second`.
  private static @Nullable Span join(Span first, Span second) {
    var upper = first.upper();
    if (upper == null || reaches(first, second)) {
      return first;
    }
    return upper.compareTo(second.key()) < 0
        ? null
        : new Span(first.key(), second.single() ? second.key().successor() : second.end());
  }

  /// Whether `span` ends at the end of `other` or later.
  private static boolean reaches(Span span, Span other) {
    var upper = span.upper();
    var otherUpper = other.upper();
    return upper == null || (otherUpper != null && otherUpper.compareTo(upper) <= 0);
  }

  boolean isEmpty() {
    return spans.isEmpty();
  }
}

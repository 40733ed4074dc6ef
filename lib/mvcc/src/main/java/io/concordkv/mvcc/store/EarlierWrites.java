package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.index.LiveView;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The writes that precede a read within a change, and the stored pairs that this read may return.
/// [RequestFootprint] and [BatchPreparation] share this plan, so a change loads no more than its
/// estimate.
///
/// The bounds of the writes divide a range into parts, whose keys all stay or all change. A limited
/// read can only return the first pairs of each part.
final class EarlierWrites {
  private final List<Span> deletions = new ArrayList<>();
  private final BitSet certain = new BitSet();
  private final TreeMap<Bytes, Integer> puts = new TreeMap<>();

  /// The first `limit` pairs of `span`, in the order of the query.
  record Part(Span span, long limit) {}

  /// The numbers of possible and of certain writes that begin at a key, minus those that end there.
  private record Depth(int possible, int certain) {
    static final Depth NONE = new Depth(0, 0);

    Depth plus(Depth other) {
      return new Depth(possible + other.possible, certain + other.certain);
    }
  }

  void add(Operation.Put put) {
    puts.merge(put.key(), put.value().length(), Math::max);
  }

  void add(Operation.DeleteRange delete) {
    certain.set(deletions.size());
    deletions.add(delete.span());
  }

  int deletions() {
    return deletions.size();
  }

  /// Ends a branch that began at [#deletions()] `from`. Later reads may run without it.
  void endBranch(int from) {
    certain.clear(from, deletions.size());
  }

  boolean mayChange(Bytes key) {
    for (var span : deletions) {
      if (span.contains(key)) {
        return true;
      }
    }
    return puts.containsKey(key);
  }

  /// The lengths of the values that were put into `span`.
  Map<Bytes, Integer> puts(Span span) {
    if (puts.isEmpty() || span.isEmpty()) {
      return Collections.emptyMap();
    }
    var upper = span.upper();
    return upper == null ? puts.tailMap(span.key()) : puts.subMap(span.key(), upper);
  }

  /// The pairs of `live` that `query` may fetch after these writes.
  List<Part> parts(RangeQuery query, LiveView live) {
    var span = query.span();
    boolean ranked = RangeArrangement.ranksByIndex(query);
    long wanted = ranked ? query.limit() + 1 : RangeArrangement.fetches(query);
    if (span.single() || span.isEmpty()) {
      return List.of(new Part(span, wanted));
    }
    var bounds = new TreeMap<Bytes, Depth>();
    bounds.put(span.key(), Depth.NONE);
    for (int i = 0; i < deletions.size(); i++) {
      divide(span, deletions.get(i), certain.get(i) ? 1 : 0, bounds);
    }
    if (ranked) {
      // A put changes the rank of its key.
      puts(span).keySet().forEach(key -> divide(span, Span.of(key), 0, bounds));
    }
    var parts = new ArrayList<Part>();
    var depth = Depth.NONE;
    while (wanted > 0 && !bounds.isEmpty()) {
      var from = bounds.pollFirstEntry();
      depth = depth.plus(from.getValue());
      var part = new Span(from.getKey(), bounds.isEmpty() ? span.end() : bounds.firstKey());
      // No key is below the zero byte, which as an end would mean all keys.
      if (depth.certain == 0 && (bounds.isEmpty() || part.upper() != null)) {
        parts.add(new Part(part, wanted));
        wanted -= ranked || depth.possible > 0 ? 0 : live.count(part);
      }
    }
    return parts;
  }

  private static void divide(Span range, Span write, int certain, Map<Bytes, Depth> bounds) {
    if (range.overlaps(write)) {
      var first = range.contains(write.key()) ? write.key() : range.key();
      bounds.merge(first, new Depth(1, certain), Depth::plus);
      var upper = write.upper();
      if (upper != null && range.contains(upper)) {
        bounds.merge(upper, new Depth(-1, -certain), Depth::plus);
      }
    }
  }
}

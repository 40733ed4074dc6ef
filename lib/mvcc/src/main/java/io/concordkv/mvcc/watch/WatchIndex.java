package io.concordkv.mvcc.watch;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.index.SpanTree;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;

/// The synced watches, indexed by key and by range.
final class WatchIndex {
  // Accessed only by key, so its iteration order does not matter.
  private final HashMap<Bytes, List<RegisteredWatch>> byKey = new HashMap<>();
  private final SpanTree<RegisteredWatch> byRange = new SpanTree<>();

  void add(RegisteredWatch watch) {
    if (watch.span.single()) {
      byKey.computeIfAbsent(watch.span.key(), _ -> new ArrayList<>(1)).add(watch);
    } else {
      byRange.add(watch.span, watch);
    }
  }

  void remove(RegisteredWatch watch) {
    if (!watch.span.single()) {
      byRange.remove(watch.span, watch);
      return;
    }
    var watches = byKey.get(watch.span.key());
    if (watches != null && watches.remove(watch) && watches.isEmpty()) {
      byKey.remove(watch.span.key());
    }
  }

  void find(Bytes key, List<RegisteredWatch> found) {
    var watches = byKey.get(key);
    if (watches != null) {
      found.addAll(watches);
    }
    byRange.find(key, found);
  }
}

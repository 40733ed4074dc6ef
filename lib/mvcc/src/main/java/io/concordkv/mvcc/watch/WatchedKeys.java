package io.concordkv.mvcc.watch;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.function.Predicate;

/// The union of the keys of some watches. Filled on the loop, then read by one worker.
final class WatchedKeys implements Predicate<Bytes> {
  private final HashSet<Bytes> keys = new HashSet<>();
  private final List<Span> ranges = new ArrayList<>();

  WatchedKeys(List<RegisteredWatch> watches) {
    for (var watch : watches) {
      if (watch.span.single()) {
        keys.add(watch.span.key());
      } else if (!ranges.contains(watch.span)) {
        ranges.add(watch.span);
      }
    }
  }

  @Override
  public boolean test(Bytes key) {
    if (keys.contains(key)) {
      return true;
    }
    for (var range : ranges) {
      if (range.contains(key)) {
        return true;
      }
    }
    return false;
  }
}

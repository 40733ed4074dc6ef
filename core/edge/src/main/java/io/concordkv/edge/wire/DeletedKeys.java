package io.concordkv.edge.wire;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeMap;

/// The keys that a set of deletions covers. A range up to the last key (range end `\0`) covers
/// nothing here, as in etcd.
final class DeletedKeys {
  private final Set<ByteString> keys = new HashSet<>();

  /// Disjoint ranges that do not touch, each as start and end.
  private final TreeMap<ByteString, ByteString> ranges =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());

  void add(DeleteRangeRequest deletion) {
    if (deletion.getRangeEnd().isEmpty()) {
      keys.add(deletion.getKey());
    } else {
      add(deletion.getKey(), deletion.getRangeEnd());
    }
  }

  void addAll(DeletedKeys others) {
    keys.addAll(others.keys);
    others.ranges.forEach(this::add);
  }

  private void add(ByteString from, ByteString to) {
    if (!isBefore(from, to)) {
      return;
    }
    var start = from;
    var end = to;
    // Merge every range that overlaps or touches the new one.
    for (var last = ranges.floorEntry(end);
        last != null && !isBefore(last.getValue(), start);
        last = ranges.floorEntry(end)) {
      ranges.remove(last.getKey());
      start = isBefore(last.getKey(), start) ? last.getKey() : start;
      end = isBefore(end, last.getValue()) ? last.getValue() : end;
    }
    ranges.put(start, end);
  }

  boolean contains(ByteString key) {
    if (keys.contains(key)) {
      return true;
    }
    var last = ranges.floorEntry(key);
    return last != null && isBefore(key, last.getValue());
  }

  private boolean isBefore(ByteString one, ByteString other) {
    return ranges.comparator().compare(one, other) < 0;
  }
}

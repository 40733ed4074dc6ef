package io.concordkv.sim.operator;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The keys that a cluster must and may have had at each time. No key is written twice or deleted.
///
/// A period begins with a reading of the cluster. Writes add keys to it, and a command may replace
/// whole keyspaces. Times are milliseconds of the wall clock.
final class KeyTimeline {
  private static final long NEVER = Long.MAX_VALUE;

  private final TreeMap<Long, Period> periods = new TreeMap<>();
  private final TreeMap<String, Put> puts = new TreeMap<>();

  /// @param keys the keys by keyspace, or null if the cluster did not serve
  private record Period(
      @Nullable Map<String, Set<String>> keys, List<Predicate<String>> replaced) {}

  private record Put(String keyspace, long sentMillis, long acknowledgedMillis) {}

  KeyTimeline() {
    begin(0, null);
  }

  void begin(long millis, @Nullable Map<String, Set<String>> keys) {
    periods.put(millis, new Period(keys, new ArrayList<>()));
  }

  /// Allows any content of these keyspaces in the present period.
  void replaces(Predicate<String> keyspaces) {
    periods.lastEntry().getValue().replaced.add(keyspaces);
  }

  /// Notes a write, and returns the receiver of the time of its acknowledgment.
  LongConsumer sent(String keyspace, String key, long millis) {
    puts.put(key, new Put(keyspace, millis, NEVER));
    return acknowledged -> puts.put(key, new Put(keyspace, millis, acknowledged));
  }

  boolean wasSentSince(String key, long millis) {
    var put = puts.get(key);
    return put != null && put.sentMillis >= millis;
  }

  boolean servedAt(long millis) {
    return periods.floorEntry(millis).getValue().keys != null;
  }

  /// Empty if `found` has all writes from before `from`, and none from after `to`.
  String difference(long from, long to, Map<String, Set<String>> found) {
    long start = periods.floorKey(from);
    var first = periods.floorEntry(from).getValue().keys;
    var spanned = periods.subMap(start, true, to, true).values();
    if (first == null || spanned.stream().anyMatch(each -> each.keys == null)) {
      return "";
    }
    var names = new TreeSet<>(first.keySet());
    names.addAll(found.keySet());
    spanned.forEach(each -> each.replaced.forEach(names::removeIf));
    var differences = new ArrayList<String>();
    for (var name : names) {
      var before = first.get(name);
      var keys = found.getOrDefault(name, Set.of());
      if (before == null) {
        differences.add(name + " should not exist");
        continue;
      }
      var missing = new TreeSet<>(before);
      var surplus = new TreeSet<>(keys);
      surplus.removeAll(before);
      puts.forEach((key, put) -> {
        if (put.keyspace.equals(name) && put.acknowledgedMillis >= start && put.sentMillis <= to) {
          surplus.remove(key);
          if (put.sentMillis >= start && put.acknowledgedMillis < from) {
            missing.add(key);
          }
        }
      });
      missing.removeAll(keys);
      if (!missing.isEmpty()) {
        differences.add(
            name + (found.containsKey(name) ? " lacks " : " is absent with ") + some(missing));
      }
      if (!surplus.isEmpty()) {
        differences.add(name + " should not have " + some(surplus));
      }
    }
    return String.join("; ", differences);
  }

  private static String some(Set<String> keys) {
    return keys.size() + " keys " + keys.stream().limit(3).toList();
  }
}

package io.concordkv.node.maintenance;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/// Distributes the periodic work of many shards over time.
///
/// A node has thousands of shards, and most are idle. So each round has all busy shards, but only
/// one part of the idle ones. An idle shard that becomes busy without a call of [#add] is noticed
/// after [#PARTS] rounds at the latest.
public final class SweepRounds<T> {
  static final int PARTS = 32;

  private final Predicate<T> isIdle;
  private final TreeMap<Long, T> busy = new TreeMap<>();
  private final List<TreeMap<Long, T>> idle =
      IntStream.range(0, PARTS).mapToObj(_ -> new TreeMap<Long, T>()).toList();

  /// The part of the idle shards that was due last.
  private int round;

  public SweepRounds(Predicate<T> isIdle) {
    this.isIdle = isIdle;
  }

  /// Adds a shard that has just started or woken. It is in the next round.
  public void add(long id, T shard) {
    partOf(id).remove(id);
    busy.put(id, shard);
  }

  public void remove(long id) {
    busy.remove(id);
    partOf(id).remove(id);
  }

  private SortedMap<Long, T> partOf(long id) {
    return idle.get((int) Long.remainderUnsigned(id, PARTS));
  }

  /// Returns the shards whose periodic work is due, in order of id.
  public List<T> next() {
    round = (round + 1) % PARTS;
    var part = idle.get(round);
    if (busy.isEmpty() && part.isEmpty()) {
      return List.of();
    }
    var due = new TreeMap<>(busy);
    due.putAll(part);
    // Most shards stay where they are. New entries for them would keep the garbage collector busy.
    due.forEach((id, shard) -> {
      if (!isIdle.test(shard)) {
        part.remove(id);
        busy.putIfAbsent(id, shard);
      } else if (busy.remove(id) != null) {
        partOf(id).put(id, shard);
      }
    });
    return List.copyOf(due.values());
  }
}

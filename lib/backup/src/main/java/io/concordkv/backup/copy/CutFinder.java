package io.concordkv.backup.copy;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.TreeMap;

/// Finds the largest cut of the items that it was given. The cut only grows.
///
/// The search begins with all items. It removes each item with an unmet need, and the later items
/// of its shard, until no such item is left. Needs may form cycles, as two bases do.
public final class CutFinder {
  /// The newest steps of a shard are never merged, so that a cut can end among them.
  private static final int EXACT_STEPS = 16;

  private final int maxSteps;
  private final TreeMap<Long, Long> cut;
  private final TreeMap<Long, ArrayDeque<Step>> waiting = new TreeMap<>();

  /// The number of queued steps in all shards.
  private int steps;

  /// Items that enter a cut together.
  private record Step(long position, ShardPositions needs) {}

  /// @param start a cut
  /// @param maxSteps limits the memory. Beyond it, old items are merged: the result is still a cut,
  ///   but may not be the largest
  public CutFinder(ShardPositions start, int maxSteps) {
    cut = new TreeMap<>(start.byShard());
    this.maxSteps = maxSteps;
  }

  /// Adds the next item of a shard.
  public void add(long shard, JournalItem item) {
    if (item instanceof JournalItem.BasePiece) {
      return;
    }
    var queue = waiting.computeIfAbsent(shard, _ -> new ArrayDeque<>());
    if (!queue.isEmpty() && meets(cut, item.needs())) {
      queue.add(new Step(item.position(), queue.removeLast().needs));
      return;
    }
    queue.add(new Step(item.position(), item.needs()));
    if (++steps > maxSteps && queue.size() > EXACT_STEPS) {
      var needs = new TreeMap<>(queue.remove().needs.byShard());
      var second = queue.remove();
      second.needs.byShard().forEach((other, need) -> needs.merge(other, need, Math::max));
      queue.addFirst(new Step(second.position, new ShardPositions(needs)));
      steps--;
    }
  }

  /// Computes the cut, and forgets the items in it.
  public ShardPositions advance() {
    var candidate = new TreeMap<>(cut);
    waiting.forEach((shard, queue) -> candidate.put(shard, queue.getLast().position));
    for (boolean shrunk = true; shrunk; ) {
      shrunk = false;
      for (var shard : waiting.entrySet()) {
        shrunk |= shrink(candidate, shard.getKey(), shard.getValue());
      }
    }
    waiting.forEach((shard, queue) -> {
      while (!queue.isEmpty() && queue.getFirst().position <= of(candidate, shard)) {
        cut.put(shard, queue.remove().position);
        steps--;
      }
    });
    waiting.values().removeIf(ArrayDeque::isEmpty);
    return new ShardPositions(cut);
  }

  /// Ends a shard before its first unmet need. Returns whether that changed `candidate`.
  private boolean shrink(Map<Long, Long> candidate, long shard, ArrayDeque<Step> queue) {
    long limit = of(candidate, shard);
    long reached = of(cut, shard);
    for (var step : queue) {
      if (step.position > limit || !meets(candidate, step.needs)) {
        break;
      }
      reached = step.position;
    }
    candidate.put(shard, reached);
    return reached != limit;
  }

  private static boolean meets(Map<Long, Long> positions, ShardPositions needs) {
    for (var need : needs.byShard().entrySet()) {
      if (of(positions, need.getKey()) < need.getValue()) {
        return false;
      }
    }
    return true;
  }

  private static long of(Map<Long, Long> positions, long shard) {
    return positions.getOrDefault(shard, ShardPositions.ABSENT);
  }
}

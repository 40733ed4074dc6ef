package io.concordkv.cli.rows;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/// Finds the keys or points that a file has more than once, in bounded memory.
///
/// A pass over the file checks one partition of the items, which the low bits of their hashes
/// select. The first partition has all items. If a partition exceeds the memory limit, the pass
/// continues with one half of it, and leaves the other half to a later pass.
public final class RepeatedItems<T> {
  /// The default limit of the memory.
  public static final long MAX_BYTES = Runtime.getRuntime().maxMemory() / 3;

  /// Calls [RepeatedItems#add] for all items of the file, always in the same order.
  public interface Pass {
    void run() throws IOException;
  }

  /// The items whose hash has the value `bits` under `mask`.
  private record Partition(int mask, int bits) {
    boolean contains(Object item) {
      return (Integer.reverse(item.hashCode() * 0x9e3779b9) & mask) == bits;
    }
  }

  /// @param position the number of earlier items in the file
  private record Place(long line, long position) {}

  private final long maxBytes;
  private final ToLongFunction<T> sizeBytes;
  private final boolean lastWins;
  private final Function<T, String> advice;
  private final ArrayDeque<Partition> pending = new ArrayDeque<>();
  private final BitSet superseded = new BitSet();

  /// The latest place of each item of the current partition.
  private final Map<T, Place> seen = new HashMap<>();

  private Partition current = new Partition(0, 0);
  private long seenBytes;

  /// The number of items so far in the current pass.
  private long position;

  /// The number of calls of [#nextIsSuperseded].
  private long written;

  /// @param lastWins whether a repetition supersedes the earlier item. Otherwise it stops the
  ///   import
  /// @param advice completes the sentence "line N has the same"
  public RepeatedItems(
      long maxBytes, ToLongFunction<T> sizeBytes, boolean lastWins, Function<T, String> advice) {
    this.maxBytes = maxBytes;
    this.sizeBytes = sizeBytes;
    this.lastWins = lastWins;
    this.advice = advice;
  }

  /// Runs `pass` until all items are checked.
  public void find(Pass pass) throws IOException {
    pending.add(current);
    while (!pending.isEmpty()) {
      current = pending.remove();
      position = 0;
      pass.run();
      seen.clear();
      seenBytes = 0;
    }
  }

  public void add(long line, T item) {
    var place = new Place(line, position++);
    if (!current.contains(item)) {
      return;
    }
    var earlier = seen.put(item, place);
    if (earlier == null) {
      seenBytes += sizeBytes.applyAsLong(item);
      if (seenBytes > maxBytes && seen.size() > 1 && current.mask != -1) {
        halve();
      }
    } else if (lastWins) {
      superseded.set(Math.toIntExact(earlier.position));
    } else {
      throw RowFile.doubt(
          line, "line %d has the same %s".formatted(earlier.line, advice.apply(item)));
    }
  }

  private void halve() {
    int bit = current.mask + 1;
    pending.add(new Partition(current.mask | bit, current.bits | bit));
    current = new Partition(current.mask | bit, current.bits);
    seen.keySet().removeIf(item -> !current.contains(item));
    seenBytes = seen.keySet().stream().mapToLong(sizeBytes).sum();
  }

  /// Whether a later item replaces the next one. After [#find], call it once for each item.
  public boolean nextIsSuperseded() {
    long next = written++;
    return next < superseded.length() && superseded.get((int) next);
  }
}

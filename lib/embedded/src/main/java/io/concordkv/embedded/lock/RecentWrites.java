package io.concordkv.embedded.lock;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The last commit that wrote each recently written key. A commit uses it to check that its reads
/// are still valid ("backward validation", Kung and Robinson, TODS 1981).
///
/// Writes up to [#floor] are not known completely, so a transaction that began before conflicts.
/// The floor rises when there are too many keys, and with each group while no transaction is open.
public final class RecentWrites {
  /// The limit of deleted ranges, since each check compares all of them.
  private static final int MAX_RANGES = 1024;

  private record Written(WriteBatch batch, long sequence) {}

  private record Write(Bytes key, long sequence) {}

  private record RangeWrite(KeyRange range, long sequence) {}

  private final int maxKeys;

  /// Batches that are not indexed by key yet. Most are forgotten before a check needs them.
  private final ArrayList<Written> unindexed = new ArrayList<>();

  private final TreeMap<Bytes, Long> last = new TreeMap<>();
  private final ArrayDeque<Write> order = new ArrayDeque<>();
  private final ArrayDeque<RangeWrite> ranges = new ArrayDeque<>();
  private long floor;

  public RecentWrites(int maxKeys, long floor) {
    this.maxKeys = maxKeys;
    this.floor = floor;
  }

  /// No check needs the writes up to `sequence`.
  public void forgetUpTo(long sequence) {
    unindexed.clear();
    last.clear();
    order.clear();
    ranges.clear();
    floor = sequence;
  }

  /// Adds a commit. Reads `batch` later, up to the next [#forgetUpTo] or [#index].
  public void add(WriteBatch batch, long sequence) {
    unindexed.add(new Written(batch, sequence));
  }

  /// Indexes the commits added so far, since a later check may need them.
  public void index() {
    for (var each : unindexed) {
      index(each.batch, each.sequence);
    }
    unindexed.clear();
  }

  private void index(WriteBatch batch, long sequence) {
    for (var change : batch.changes()) {
      switch (change) {
        case WriteBatch.Change.Single single -> {
          last.put(single.key(), sequence);
          order.add(new Write(single.key(), sequence));
        }
        case WriteBatch.Change.DeleteRange(var range) ->
            ranges.add(new RangeWrite(range, sequence));
      }
    }
    while (ranges.size() > MAX_RANGES) {
      floor = Math.max(floor, ranges.remove().sequence);
    }
    while (order.size() > maxKeys) {
      var oldest = order.remove();
      floor = Math.max(floor, oldest.sequence);
      last.remove(oldest.key, oldest.sequence);
    }
  }

  /// The reason why the commit conflicts; null if it does not.
  public @Nullable String findConflict(ValidationSet validation) {
    if (validation.isEmpty()) {
      return null;
    }
    index();
    if (validation.since() < floor) {
      return "the transaction is too old: the writes since its start are no longer recorded";
    }
    for (var key : validation.keys()) {
      if (isNewer(last.get(key), validation.since())) {
        return "another transaction has written " + key + " first";
      }
      var deleted = newer(validation.since(), range -> range.contains(key));
      if (deleted != null) {
        return "another transaction has deleted "
            + LockScope.describe(deleted)
            + " first, with "
            + key;
      }
    }
    for (var range : validation.ranges()) {
      for (var write : within(range).entrySet()) {
        if (isNewer(write.getValue(), validation.since())) {
          return "another transaction has written "
              + write.getKey()
              + ", in a range that this one has read";
        }
      }
      var deleted = newer(validation.since(), range::overlaps);
      if (deleted != null) {
        return "another transaction has deleted "
            + LockScope.describe(deleted)
            + ", and this one has read some of them";
      }
    }
    return null;
  }

  /// A range that was deleted after the commit `since` and passes `test`; null if there is none.
  private @Nullable KeyRange newer(long since, Predicate<KeyRange> test) {
    for (var each = ranges.descendingIterator(); each.hasNext(); ) {
      var write = each.next();
      if (write.sequence <= since) {
        return null;
      }
      if (test.test(write.range)) {
        return write.range;
      }
    }
    return null;
  }

  private SortedMap<Bytes, Long> within(KeyRange range) {
    var to = range.to();
    if (range.isEmpty()) {
      return new TreeMap<>();
    }
    return to == null ? last.tailMap(range.from()) : last.subMap(range.from(), to);
  }

  private static boolean isNewer(@Nullable Long sequence, long since) {
    return sequence != null && sequence > since;
  }
}

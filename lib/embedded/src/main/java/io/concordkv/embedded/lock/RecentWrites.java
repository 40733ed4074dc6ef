package io.concordkv.embedded.lock;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The last commit that wrote each recently written key. A commit uses it to check that its reads
/// are still valid ("backward validation", Kung and Robinson, TODS 1981).
///
/// Writes up to [#floor] are not known completely, so a transaction that began before conflicts.
/// The floor rises when there are too many keys, and when no open transaction needs the writes.
///
/// Single keys are looked up in a hash table. Ranges are compared with each write since the
/// transaction began, so that writes need no sorted index.
public final class RecentWrites {
  /// The limit of deleted ranges, since each check compares all of them.
  private static final int MAX_RANGES = 1024;

  /// The memory of a remembered key, in addition to its bytes.
  private static final int KEY_OVERHEAD_BYTES = 150;

  private record Written(WriteBatch batch, long sequence) {}

  private record Write(Bytes key, long sequence) {}

  private record RangeWrite(KeyRange range, long sequence) {}

  private final int maxKeys;

  /// Batches that are not indexed by key yet. Most are forgotten before a check needs them.
  private final ArrayList<Written> unindexed = new ArrayList<>();

  /// The last write of each remembered key.
  private HashMap<Bytes, Write> last = new HashMap<>();

  private final ArrayDeque<Write> order = new ArrayDeque<>();
  private final ArrayDeque<RangeWrite> ranges = new ArrayDeque<>();

  /// The highest commit whose writes may be forgotten. A read at or before it cannot be checked by
  /// key.
  private long floor;

  /// The memory of the remembered keys.
  private long bytes;

  /// The limit of that memory.
  private long maxBytes = Long.MAX_VALUE;

  public RecentWrites(int maxKeys, long floor) {
    this.maxKeys = maxKeys;
    this.floor = floor;
  }

  /// No check needs the writes up to `sequence`.
  public void forgetUpTo(long sequence) {
    unindexed.clear();
    if (!order.isEmpty()) {
      last = new HashMap<>();
      order.clear();
      bytes = 0;
    }
    ranges.clear();
    floor = sequence;
  }

  /// Limits the memory of the keys from the next commit on.
  public void limit(long memoryBytes) {
    maxBytes = memoryBytes;
  }

  /// No transaction has begun before the commit `sequence`.
  public void forgetBefore(long sequence) {
    while (!order.isEmpty() && order.element().sequence <= sequence) {
      forgetOldest();
    }
  }

  private void forgetOldest() {
    var oldest = order.remove();
    floor = Math.max(floor, oldest.sequence);
    last.remove(oldest.key, oldest);
    bytes -= oldest.key.length() + KEY_OVERHEAD_BYTES;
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
          var write = new Write(single.key(), sequence);
          last.put(single.key(), write);
          order.add(write);
          bytes += write.key.length() + KEY_OVERHEAD_BYTES;
        }
        case WriteBatch.Change.DeleteRange(var range) ->
            ranges.add(new RangeWrite(range, sequence));
      }
    }
    while (ranges.size() > MAX_RANGES) {
      floor = Math.max(floor, ranges.remove().sequence);
    }
    while (order.size() > maxKeys || bytes > maxBytes) {
      forgetOldest();
    }
  }

  /// The reason why the commit conflicts; null if it does not.
  public @Nullable String findConflict(ValidationSet validation) {
    if (validation.isEmpty()) {
      return null;
    }
    index();
    if (validation.since() < floor) {
      return "the transaction is too old: the writes since its start are no longer recorded."
          + " Options.withRecentKeys and withMemoryLimit limit their keys, and at most "
          + MAX_RANGES
          + " range deletions are recorded";
    }
    for (var key : validation.keys()) {
      var write = last.get(key);
      if (write != null && write.sequence > validation.since()) {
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
    var written = writtenWithin(validation.ranges(), validation.since());
    if (written != null) {
      return "another transaction has written " + written + ", in a range that this one has read";
    }
    for (var range : validation.ranges()) {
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

  /// A key in `read` that was written after the commit `since`; null if there is none.
  private @Nullable Bytes writtenWithin(List<KeyRange> read, long since) {
    if (read.isEmpty()) {
      return null;
    }
    var keys = new KeyRangeSet();
    read.forEach(keys::add);
    for (var write : order.reversed()) {
      if (write.sequence <= since) {
        return null;
      }
      if (keys.covers(write.key)) {
        return write.key;
      }
    }
    return null;
  }
}

package io.concordkv.storage.engine;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/// Changes that become visible and durable atomically. A later change of a key wins over an earlier
/// one.
public final class WriteBatch {
  /// One change, in the order in which it was made.
  public sealed interface Change {
    /// A change of one key.
    sealed interface Single extends Change {
      /// The key that is written or deleted.
      Bytes key();
    }

    /// Creates a key or replaces its value.
    record Put(Bytes key, Bytes value) implements Single {
      /// Requires a non-null key and value.
      public Put {
        requireNonNull(key, "key");
        requireNonNull(value, "value");
      }
    }

    /// Deletes a key if it exists.
    record Delete(Bytes key) implements Single {
      /// Requires a non-null key.
      public Delete {
        requireNonNull(key, "key");
      }
    }

    /// Deletes all keys in the range, including those that earlier changes of the batch have put.
    record DeleteRange(KeyRange range) implements Change {}
  }

  private final List<Change> changes;
  private final List<ComputedPairs> computed = new ArrayList<>(0);

  /// The size of all keys and values.
  private long bytes;

  /// The mark that the engine stores with this batch, or 0 to keep the previous one.
  private long mark;

  /// Whether the batch deletes a range.
  private boolean hasRanges;

  /// Creates an empty batch with the mark 0. A batch is not thread-safe.
  public WriteBatch() {
    this(new ArrayList<>());
  }

  private WriteBatch(List<Change> changes) {
    this.changes = changes;
  }

  /// An independent batch with the same mark and the same [#changes()].
  public WriteBatch copy() {
    var all = changes();
    var copy = new WriteBatch(new ArrayList<>(all.size())).mark(mark);
    for (var change : all) {
      if (requireNonNull(change, "a change of the batch") instanceof Change.Put put) {
        copy.changes.add(put);
        copy.bytes += put.key.length() + put.value.length();
      } else if (change instanceof Change.Delete(var key)) {
        copy.delete(key);
      } else if (change instanceof Change.DeleteRange(var range)) {
        copy.deleteRange(range);
      }
    }
    return copy;
  }

  /// Adds a write that creates or replaces a key. The key and value are not copied.
  public WriteBatch put(Bytes key, Bytes value) {
    changes.add(new Change.Put(key, value));
    bytes += key.length() + value.length();
    return this;
  }

  /// Adds the deletion of a key. A missing key is not an error.
  public WriteBatch delete(Bytes key) {
    changes.add(new Change.Delete(key));
    bytes += key.length();
    return this;
  }

  /// Deletes all keys in `range`, including earlier puts of the batch; later puts stay. Does
  /// nothing if there are none. The engines `lsm` and `bplustree` write one range tombstone. The
  /// engines in memory delete key by key and list the keys of the range meanwhile.
  public WriteBatch deleteRange(KeyRange range) {
    requireNonNull(range, "range");
    if (!range.isEmpty()) {
      changes.add(new Change.DeleteRange(range));
      hasRanges = true;
      var to = range.to();
      bytes += range.from().length() + (to == null ? 0 : to.length());
    }
    return this;
  }

  /// Puts all `pairs`, after all other changes of the batch. The engine `lsm` keeps them as they
  /// are until it writes a table. The other engines write them one by one.
  public WriteBatch putAll(ComputedPairs pairs) {
    if (pairs.size() > 0) {
      computed.add(pairs);
      bytes += pairs.bytes();
    }
    return this;
  }

  /// Sets the mark of the batch, a number that rises from batch to batch (the applied index of a
  /// replica). [Engine#durableMark()] returns the highest durable mark. 0, the default, leaves the
  /// engine's mark unchanged.
  public WriteBatch mark(long mark) {
    this.mark = mark;
    return this;
  }

  /// The value set by [#mark(long)], or 0 if there is none.
  public long mark() {
    return mark;
  }

  /// All changes. Those of [#putAll] are expanded.
  public List<Change> changes() {
    if (computed.isEmpty()) {
      return changes;
    }
    var all = new ArrayList<>(changes);
    for (var pairs : computed) {
      for (long at = 0; at < pairs.size(); at++) {
        all.add(new Change.Put(pairs.key(at), pairs.value(at)));
      }
    }
    return all;
  }

  /// The changes without those of [#putAll].
  public List<Change> singleChanges() {
    return changes;
  }

  /// The pairs of [#putAll], in the order of the calls.
  public List<ComputedPairs> computedPairs() {
    return computed;
  }

  /// Whether it deletes a range.
  public boolean deletesRanges() {
    return hasRanges;
  }

  /// The changes with each range deletion expanded to deletions of single keys, for engines without
  /// range tombstones. Needs memory for all keys in the ranges of `content`.
  @SuppressWarnings("unchecked") // without ranges, all of them are of one key
  public List<Change.Single> singles(View content) {
    if (!hasRanges) {
      return (List<Change.Single>) (List<?>) changes();
    }
    var singles = new ArrayList<Change.Single>();
    var put = new TreeSet<Bytes>();
    var deleted = new BatchRanges();
    for (var change : changes()) {
      switch (change) {
        case Change.Put single -> {
          singles.add(single);
          put.add(single.key());
        }
        case Change.Delete single -> singles.add(single);
        case Change.DeleteRange(var range) -> {
          deleted.add(content, range, key -> singles.add(new Change.Delete(key)));
          var to = range.to();
          var again = to == null ? put.tailSet(range.from()) : put.subSet(range.from(), to);
          again.forEach(key -> singles.add(new Change.Delete(key)));
          again.clear();
        }
      }
    }
    return singles;
  }

  /// The size of all keys and values.
  public long bytes() {
    return bytes;
  }

  /// Whether the batch has neither changes nor a mark.
  public boolean isEmpty() {
    return changes.isEmpty() && computed.isEmpty() && mark == 0;
  }
}

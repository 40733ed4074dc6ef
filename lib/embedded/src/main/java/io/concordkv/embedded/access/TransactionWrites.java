package io.concordkv.embedded.access;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.lock.KeyRangeSet;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The uncommitted writes of a transaction. Thread-safe.
///
/// A cursor sees the writes of its start without copying them: each write has a number, and an
/// overwritten one stays while a cursor may need it.
///
/// A transaction that empties a queue would pass all its own deletions at each poll. So cursors
/// record the *gaps* that they pass, in which no key is visible, and later cursors skip them.
public final class TransactionWrites {
  /// The newest write of each key. A range deletion copies the map while a reader needs it.
  private TreeMap<Bytes, Write> writes = new TreeMap<>();

  /// Deleted ranges; `writes` has the keys written there since.
  private KeyRangeSet deleted = new KeyRangeSet();

  private final KeyRangeSet gaps = new KeyRangeSet();

  /// The number of writes so far, which orders them against the readers.
  private long count;

  /// The number of open cursors. Old writes are kept only while there is one.
  private int openReaders;

  /// The value of `count` for the newest reader.
  private long lastRead;

  /// Whether a reader has begun since `writes` and `deleted` were last copied.
  private boolean newReader;

  private record Write(long number, Optional<Bytes> value, @Nullable Write older) {}

  /// A key with its value, which is empty for a deletion.
  record Change(Bytes key, Optional<Bytes> value) {}

  /// The value that the transaction has given `key`, empty after a deletion; null if it has none.
  @SuppressWarnings("NullableOptional")
  public synchronized @Nullable Optional<Bytes> get(Bytes key) {
    var write = writes.get(key);
    if (write != null) {
      return write.value;
    }
    return deleted.covers(key) ? Optional.empty() : null;
  }

  /// @param value empty for a deletion
  public synchronized void put(Bytes key, Optional<Bytes> value) {
    count++;
    writes.compute(key, (_, before) -> new Write(count, value, stillRead(before)));
    if (value.isPresent()) {
      gaps.remove(key);
    }
  }

  private @Nullable Write stillRead(@Nullable Write before) {
    if (before == null || openReaders == 0) {
      return null;
    }
    return before.number <= lastRead ? before : before.older;
  }

  public synchronized void deleteRange(KeyRange range) {
    count++;
    if (openReaders > 0 && newReader) {
      newReader = false;
      writes = new TreeMap<>(writes);
      deleted = deleted.copy();
    }
    within(range).clear();
    deleted.add(range);
  }

  public synchronized boolean isEmpty() {
    return writes.isEmpty() && deleted.size() == 0;
  }

  /// Whether a key in `range` gets a value.
  public synchronized boolean hasPuts(KeyRange range) {
    for (var write : within(range).values()) {
      if (write.value.isPresent()) {
        return true;
      }
    }
    return false;
  }

  /// The keys that were written or deleted one by one. Only for the thread that writes.
  public synchronized NavigableSet<Bytes> keys() {
    return writes.navigableKeySet();
  }

  public synchronized WriteBatch batch() {
    var batch = new WriteBatch();
    deleted.ranges().forEach(batch::deleteRange);
    writes.forEach((key, write) ->
        write.value.ifPresentOrElse(value -> batch.put(key, value), () -> batch.delete(key)));
    return batch;
  }

  /// A cursor over `below` with the writes so far on top.
  ///
  /// @param repeatable whether all scans of the transaction find the same stored keys
  public synchronized Cursor over(Cursor below, KeyRange range, Order order, boolean repeatable) {
    return new OverlayCursor(below, reader(range, order, repeatable), order);
  }

  synchronized Reader reader(KeyRange range, Order order, boolean repeatable) {
    openReaders++;
    lastRead = count;
    newReader = true;
    var some = within(range);
    return new Reader(order == Order.ASCENDING ? some : some.descendingMap(), repeatable);
  }

  private NavigableMap<Bytes, Write> within(KeyRange range) {
    var to = range.to();
    if (range.isEmpty()) {
      return new TreeMap<>();
    }
    return to == null
        ? writes.tailMap(range.from(), true)
        : writes.subMap(range.from(), true, to, false);
  }

  /// The writes of one moment, in the order of a cursor.
  final class Reader {
    /// It never changes while this reader is open.
    final KeyRangeSet deletedRanges = deleted;

    private final long seen = count;
    private final NavigableMap<Bytes, Write> ordered;
    private final boolean repeatable;
    private boolean closed;

    private Reader(NavigableMap<Bytes, Write> ordered, boolean repeatable) {
      this.ordered = ordered;
      this.repeatable = repeatable;
    }

    /// The first change after `key`, or the very first one for null. Null if there is none.
    @Nullable Change next(@Nullable Bytes key, boolean inclusive) {
      synchronized (TransactionWrites.this) {
        var entry =
            key == null
                ? ordered.firstEntry()
                : inclusive ? ordered.ceilingEntry(key) : ordered.higherEntry(key);
        for (; entry != null; entry = ordered.higherEntry(entry.getKey())) {
          for (var write = entry.getValue(); write != null; write = write.older) {
            if (write.number <= seen) {
              return new Change(entry.getKey(), write.value);
            }
          }
        }
        return null;
      }
    }

    /// The gap with `key`; null if none is known.
    @Nullable KeyRange gapAt(Bytes key) {
      synchronized (TransactionWrites.this) {
        return seen == count ? gaps.rangeOf(key) : null;
      }
    }

    void recordGap(KeyRange gap) {
      synchronized (TransactionWrites.this) {
        if (seen == count && repeatable) {
          gaps.add(gap);
        }
      }
    }

    void close() {
      synchronized (TransactionWrites.this) {
        openReaders -= closed ? 0 : 1;
        closed = true;
      }
    }
  }
}

package io.concordkv.storage.engine.array;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.memory.Epoch;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.KeyPrefix;
import io.concordkv.storage.engine.memory.MemoryContent;
import io.concordkv.storage.engine.memory.PairHeap;
import io.concordkv.storage.engine.memory.PairWalk;
import io.concordkv.storage.engine.memory.SortedPairs;
import io.concordkv.storage.engine.memory.SortedWalk;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Pairs in a sorted array. Appending a key above all others costs almost nothing. Any other change
/// either moves all pairs behind its key or waits behind the sorted pairs; a waiting deletion is a
/// pair without a value. The next read sorts and merges all waiting changes, so many changes cost
/// only a few moves of the complete array.
///
/// With the setting for appends, all changes wait. Without it only those of a large batch wait,
/// until the end of the batch.
///
/// A view keeps the arrays of its epoch. Appended pairs lie behind its end and do not affect it;
/// the first other write copies the arrays.
final class SortedArray implements MemoryContent {
  private static final int MIN_CAPACITY = 16;

  /// The minimum limit of waiting changes. Half the number of pairs may wait if that is more.
  private static final int MAX_WAITING = 256;

  /// Up to this number, waiting changes are inserted one by one, without new arrays.
  private static final int FEW_WAITING = 8;

  private final Epochs epochs;

  /// Whether changes wait for the next read, not only for the end of their batch.
  private final boolean appends;

  private final PairHeap heap;

  /// The first bytes of each key, so that a search rarely reads the heap.
  private long[] prefixes = new long[MIN_CAPACITY];

  /// The reference to each key-value pair in the heap, in the same slots.
  private long[] references = new long[MIN_CAPACITY];

  /// The epoch number at which the arrays were created.
  private long born;

  /// The number of sorted pairs, and of all pairs.
  private int sorted;

  /// The number of used slots.
  private int size;

  /// The references of waiting deletions; the first `deletions` are used.
  private long[] deleted = new long[MIN_CAPACITY];

  /// The number of deletions that are not yet merged into the array.
  private int deletions;

  /// The number of changes inserted directly since the last batch.
  private int placed;

  SortedArray(Epochs epochs, boolean appends) {
    this.epochs = epochs;
    this.appends = appends;
    heap = new PairHeap(epochs);
    born = epochs.now();
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    settle();
    return get(prefixes, references, size, heap.segments(), key);
  }

  private static @Nullable Bytes get(
      long[] prefixes, long[] references, int size, byte[][] segments, Bytes key) {
    int at = SortedPairs.find(prefixes, references, size, segments, key);
    return at < 0 ? null : PairHeap.value(segments, references[at]);
  }

  @Override
  public void put(Bytes key, Bytes value) {
    long prefix = KeyPrefix.of(key);
    if (sorted == size && isAboveAll(prefix, key)) {
      append(prefix, heap.add(key, value));
      sorted = size;
    } else if (waits()) {
      await(prefix, heap.add(key, value));
    } else {
      own();
      place(prefix, heap.add(key, value), key);
    }
  }

  /// Whether the next change waits.
  private boolean waits() {
    return appends || sorted < size || ++placed > FEW_WAITING;
  }

  private void await(long prefix, long reference) {
    append(prefix, reference);
    if (size - sorted > MAX_WAITING + (sorted >> 1)) {
      settle();
    }
  }

  /// Inserts a pair among the sorted ones. No change may be waiting.
  private void place(long prefix, long reference, Bytes key) {
    int at = SortedPairs.find(prefixes, references, size, heap.segments(), key);
    if (at >= 0) {
      long old = references[at];
      references[at] = reference;
      heap.drop(old);
      return;
    }
    append(prefix, 0);
    System.arraycopy(prefixes, ~at, prefixes, ~at + 1, size - 1 - ~at);
    System.arraycopy(references, ~at, references, ~at + 1, size - 1 - ~at);
    prefixes[~at] = prefix;
    references[~at] = reference;
    sorted = size;
  }

  @Override
  public void delete(Bytes key) {
    if (waits()) {
      long reference = heap.add(key, Bytes.EMPTY);
      if (deletions == deleted.length) {
        deleted = Arrays.copyOf(deleted, 2 * deletions);
      }
      deleted[deletions++] = reference;
      await(KeyPrefix.of(key), reference);
      return;
    }
    int at = SortedPairs.find(prefixes, references, size, heap.segments(), key);
    if (at >= 0) {
      own();
      remove(at);
    }
  }

  /// Removes a sorted pair. No change may be waiting.
  private void remove(int at) {
    heap.drop(references[at]);
    System.arraycopy(prefixes, at + 1, prefixes, at, size - at - 1);
    System.arraycopy(references, at + 1, references, at, size - at - 1);
    size--;
    sorted = size;
    // A view may read behind the new end, so these pairs must stay.
    shrink();
  }

  @Override
  public Frozen freeze(Epoch epoch) {
    settle();
    // The epoch exists already, so the merged arrays must not count as newer.
    born = Math.min(born, epoch.number());
    long[] frozenPrefixes = prefixes;
    long[] frozenReferences = references;
    int frozenSize = size;
    var segments = heap.segments();
    return new Frozen() {
      @Override
      public @Nullable Bytes get(Bytes key) {
        return SortedArray.get(frozenPrefixes, frozenReferences, frozenSize, segments, key);
      }

      @Override
      public PairWalk walk(KeyRange range) {
        return new SortedWalk(frozenPrefixes, frozenReferences, frozenSize, segments);
      }
    };
  }

  @Override
  public void tidy() {
    placed = 0;
    if (!appends) {
      settle();
    }
    heap.tidy(this::move);
  }

  @Override
  public void reclaim() {
    settle();
    heap.reclaim(this::move);
    resize(Math.max(MIN_CAPACITY, size));
  }

  @Override
  public long count() {
    settle();
    return size;
  }

  @Override
  public long bytes() {
    return 16L * prefixes.length + heap.bytes();
  }

  @Override
  public void validate() {
    settle();
    var segments = heap.segments();
    for (int i = 0; i < size; i++) {
      var key = PairHeap.key(segments, references[i]);
      Check.that(prefixes[i] == KeyPrefix.of(key), "every key has its prefix");
      Check.that(
          i == 0 || PairHeap.compareKey(segments, references[i - 1], key) < 0, "the keys ascend");
    }
  }

  private boolean isAboveAll(long prefix, Bytes key) {
    if (size == 0) {
      return true;
    }
    long last = prefixes[size - 1];
    return last < prefix
        || (last == prefix && PairHeap.compareKey(heap.segments(), references[size - 1], key) < 0);
  }

  /// No view reads behind the end, unless the end has moved down since.
  private void append(long prefix, long reference) {
    if (size == prefixes.length) {
      resize(size + (size >> 1));
    }
    prefixes[size] = prefix;
    references[size++] = reference;
  }

  /// Merges the waiting changes into the sorted pairs. The last change of a key wins.
  private void settle() {
    if (sorted == size) {
      return;
    }
    long[] gone = Arrays.copyOf(deleted, deletions);
    Arrays.sort(gone);
    deletions = 0;
    var segments = heap.segments();
    int first = sorted;
    long[] newPrefixes = Arrays.copyOfRange(prefixes, first, size);
    long[] newReferences = Arrays.copyOfRange(references, first, size);
    int waiting = size - first;
    if (waiting <= FEW_WAITING) {
      own();
      size = first;
      sorted = first;
      for (int i = 0; i < waiting; i++) {
        var key = PairHeap.key(segments, newReferences[i]);
        if (isIn(gone, newReferences[i])) {
          int at = SortedPairs.find(prefixes, references, size, segments, key);
          heap.drop(newReferences[i]);
          if (at >= 0) {
            remove(at);
          }
        } else {
          place(newPrefixes[i], newReferences[i], key);
        }
      }
      return;
    }
    SortedPairs.sort(newPrefixes, newReferences, 0, waiting, segments);
    long[] allPrefixes = new long[Math.max(MIN_CAPACITY, size + (size >> 3))];
    long[] allReferences = new long[allPrefixes.length];
    int old = 0;
    int merged = 0;
    for (int i = 0; i < waiting; i++) {
      var key = PairHeap.key(segments, newReferences[i]);
      if (i + 1 < waiting && PairHeap.hasKey(segments, newReferences[i + 1], key)) {
        heap.drop(newReferences[i]);
        continue;
      }
      int place = SortedPairs.find(prefixes, references, first, segments, key);
      int until = place < 0 ? ~place : place;
      System.arraycopy(prefixes, old, allPrefixes, merged, until - old);
      System.arraycopy(references, old, allReferences, merged, until - old);
      merged += until - old;
      old = until;
      if (place >= 0) {
        heap.drop(references[old++]);
      }
      if (isIn(gone, newReferences[i])) {
        heap.drop(newReferences[i]);
      } else {
        allPrefixes[merged] = newPrefixes[i];
        allReferences[merged++] = newReferences[i];
      }
    }
    System.arraycopy(prefixes, old, allPrefixes, merged, first - old);
    System.arraycopy(references, old, allReferences, merged, first - old);
    epochs.replaced(born, 16L * prefixes.length);
    prefixes = allPrefixes;
    references = allReferences;
    born = epochs.now();
    size = merged + first - old;
    sorted = size;
    shrink();
  }

  private static boolean isIn(long[] references, long reference) {
    return Arrays.binarySearch(references, reference) >= 0;
  }

  /// Frees most of the space left by deletions.
  private void shrink() {
    int capacity = Math.max(MIN_CAPACITY, size * 2);
    if (size < prefixes.length / 4 && capacity < prefixes.length) {
      resize(capacity);
    }
  }

  private void move(long reference, Bytes key, Bytes value) {
    settle();
    int at = SortedPairs.find(prefixes, references, size, heap.segments(), key);
    if (at >= 0 && references[at] == reference) {
      own();
      references[at] = heap.add(key, value);
      heap.drop(reference);
    }
  }

  /// Copies the arrays if a view reads them.
  private void own() {
    if (born <= epochs.newest()) {
      resize(prefixes.length);
    }
  }

  private void resize(int capacity) {
    epochs.replaced(born, 16L * prefixes.length);
    prefixes = Arrays.copyOf(prefixes, capacity);
    references = Arrays.copyOf(references, capacity);
    born = epochs.now();
  }
}

package io.concordkv.storage.engine.hash;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.memory.Epoch;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.KeyHash;
import io.concordkv.storage.engine.memory.KeyPrefix;
import io.concordkv.storage.engine.memory.MemoryContent;
import io.concordkv.storage.engine.memory.PairHeap;
import io.concordkv.storage.engine.memory.PairWalk;
import io.concordkv.storage.engine.memory.SortedPairs;
import io.concordkv.storage.engine.memory.SortedWalk;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Pairs in a hash table. A directory finds the page of a key by the first bits of its hash. A page
/// that fills up grows, and a large page splits in two by one more bit. So a write moves at most
/// one page. The directory, which doubles occasionally, only has references.
///
/// A view keeps the directory of its epoch. The first later write copies the directory, and each
/// write copies the page that it changes, once per epoch. A scan collects the pairs in its range
/// and sorts them.
final class HashTable implements MemoryContent {
  /// Only many keys with the same hash would need a longer directory; their page grows instead.
  private static final int MAX_DEPTH = 24;

  private final Epochs epochs;
  private final PairHeap heap;
  private final int maxSlots;

  /// The page for each value of the first `depth` bits of a hash.
  private SlotPage[] directory;

  /// The epoch number at which the directory was created.
  private long born;

  /// The number of bits that select a page.
  private int depth;

  /// The number of key-value pairs.
  private long count;

  /// The memory of all pages.
  private long pageBytes;

  HashTable(Epochs epochs, int maxSlots) {
    this.epochs = epochs;
    this.maxSlots = maxSlots;
    heap = new PairHeap(epochs);
    born = epochs.now();
    directory = new SlotPage[] {new SlotPage(born, 0)};
    pageBytes = directory[0].bytes();
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    return get(directory, depth, heap.segments(), key);
  }

  private static @Nullable Bytes get(
      SlotPage[] directory, int depth, byte[][] segments, Bytes key) {
    long hash = KeyHash.of(key);
    var page = directory[place(hash, depth)];
    int at = find(page, segments, hash, key);
    return at < 0 ? null : PairHeap.value(segments, page.reference(at));
  }

  /// The index of `key`, or the complement of its insertion point.
  private static int find(SlotPage page, byte[][] segments, long hash, Bytes key) {
    int at = page.first(hash);
    long tag = page.tag(hash);
    for (long slot = page.slot(at); slot != 0; slot = page.slot(at)) {
      if (SlotPage.hasTag(slot, tag) && PairHeap.hasKey(segments, SlotPage.reference(slot), key)) {
        return at;
      }
      at = page.after(at);
    }
    return ~at;
  }

  @Override
  public void put(Bytes key, Bytes value) {
    long hash = KeyHash.of(key);
    var page = writable(hash);
    int at = find(page, heap.segments(), hash, key);
    if (at >= 0) {
      long old = page.reference(at);
      page.set(at, hash, heap.add(key, value));
      heap.drop(old);
      return;
    }
    page.set(~at, hash, heap.add(key, value));
    count++;
    makeRoom(page, hash);
  }

  private void makeRoom(SlotPage page, long hash) {
    if (page.isCrowded()) {
      if (page.capacity() < maxSlots || page.depth == MAX_DEPTH) {
        pageBytes -= page.bytes();
        page.grow();
        pageBytes += page.bytes();
      } else {
        split(page, hash);
      }
    }
  }

  @Override
  public void delete(Bytes key) {
    if (epochs.newest() > 0 && get(key) == null) {
      return;
    }
    long hash = KeyHash.of(key);
    var page = writable(hash);
    int at = find(page, heap.segments(), hash, key);
    if (at >= 0) {
      long old = page.reference(at);
      page.remove(at);
      heap.drop(old);
      count--;
    }
  }

  @Override
  public Frozen freeze(Epoch epoch) {
    return new FrozenTable(directory, depth, (int) count, heap.segments());
  }

  /// The table of one epoch. The first walk sorts the pairs in its range. The second one sorts all
  /// pairs, for itself and all later walks.
  private static final class FrozenTable implements Frozen {
    private final SlotPage[] directory;
    private final int depth;
    private final int size;
    private final byte[][] segments;
    private final AtomicInteger walks = new AtomicInteger();

    /// Concurrent threads compute equal results.
    private volatile @Nullable Supplier<PairWalk> all;

    FrozenTable(SlotPage[] directory, int depth, int size, byte[][] segments) {
      this.directory = directory;
      this.depth = depth;
      this.size = size;
      this.segments = segments;
    }

    @Override
    public @Nullable Bytes get(Bytes key) {
      return HashTable.get(directory, depth, segments, key);
    }

    @Override
    public PairWalk walk(KeyRange range) {
      var sorted = all;
      if (sorted == null) {
        boolean first = walks.getAndIncrement() == 0;
        sorted = sorted(directory, size, segments, first ? range : KeyRange.ALL);
        all = first ? null : sorted;
      }
      return sorted.get();
    }
  }

  @Override
  public void tidy() {
    heap.tidy(this::move);
  }

  @Override
  public void reclaim() {
    heap.reclaim(this::move);
    var old = directory;
    start();
    SlotPage before = null;
    for (var page : old) {
      if (page != before) {
        before = page;
        epochs.replaced(page.born, page.bytes());
        long[] references = new long[page.size()];
        page.collect(references, 0);
        for (long reference : references) {
          long hash = hash(reference);
          var target = directory[place(hash, depth)];
          target.add(hash, reference);
          makeRoom(target, hash);
        }
      }
    }
  }

  /// Starts with one small page.
  private void start() {
    born = epochs.now();
    depth = 0;
    directory = new SlotPage[] {new SlotPage(born, 0)};
    pageBytes = directory[0].bytes();
  }

  @Override
  public long count() {
    return count;
  }

  @Override
  public long bytes() {
    return pageBytes + 4L * directory.length + heap.bytes();
  }

  @Override
  public void validate() {
    long pairs = 0;
    long bytes = 0;
    SlotPage before = null;
    for (int i = 0; i < directory.length; i++) {
      var page = directory[i];
      if (page == before) {
        continue;
      }
      before = page;
      bytes += page.bytes();
      Check.that(page.depth <= depth, "a page of depth %d in a table of %d", page.depth, depth);
      Check.that(page.size() < page.capacity(), "a page has an empty slot");
      int span = 1 << (depth - page.depth);
      Check.that(i % span == 0, "a page lies where its depth says");
      long[] references = new long[page.size()];
      Check.that(page.collect(references, 0) == page.size(), "the count of a page is correct");
      for (int same = i; same < i + span; same++) {
        Check.that(directory[same] == page, "a page has all places that begin with its bits");
      }
      for (long reference : references) {
        var key = PairHeap.key(heap.segments(), reference);
        long hash = KeyHash.of(key);
        Check.that(directory[place(hash, depth)] == page, "a key lies in its page");
        int at = find(page, heap.segments(), hash, key);
        Check.that(at >= 0 && page.reference(at) == reference, "a key is found, and once");
      }
      pairs += page.size();
    }
    Check.that(pairs == count, "%d pairs are counted as %d", pairs, count);
    Check.that(bytes == pageBytes, "%d bytes are counted as %d", bytes, pageBytes);
  }

  private static int place(long hash, int depth) {
    return depth == 0 ? 0 : (int) (hash >>> (Long.SIZE - depth));
  }

  private long hash(long reference) {
    return KeyHash.of(PairHeap.key(heap.segments(), reference));
  }

  private void move(long reference, Bytes key, Bytes value) {
    long hash = KeyHash.of(key);
    var page = directory[place(hash, depth)];
    int at = find(page, heap.segments(), hash, key);
    if (at >= 0 && page.reference(at) == reference) {
      put(key, value);
    }
  }

  /// The page for a hash, made writable.
  private SlotPage writable(long hash) {
    var page = directory[place(hash, depth)];
    if (page.born > epochs.newest()) {
      return page;
    }
    epochs.replaced(page.born, page.bytes());
    var copy = page.copy(epochs.now());
    replace(page, hash, copy, copy);
    return copy;
  }

  /// Replaces a page by two, the first in the lower half of its directory entries.
  private void replace(SlotPage old, long hash, SlotPage low, SlotPage high) {
    if (born <= epochs.newest()) {
      epochs.replaced(born, 4L * directory.length);
      directory = directory.clone();
      born = epochs.now();
    }
    int span = 1 << (depth - old.depth);
    int first = place(hash, depth) & -span;
    for (int i = 0; i < span; i++) {
      directory[first + i] = i < span / 2 ? low : high;
    }
  }

  private void split(SlotPage page, long hash) {
    if (page.depth == depth) {
      var twice = new SlotPage[2 * directory.length];
      for (int i = 0; i < twice.length; i++) {
        twice[i] = directory[i >> 1];
      }
      directory = twice;
      born = epochs.now();
      depth++;
    }
    var low = SlotPage.halfOf(page, epochs.now());
    var high = SlotPage.halfOf(page, epochs.now());
    page.split(low, high, this::hash);
    pageBytes += low.bytes() + high.bytes() - page.bytes();
    replace(page, hash, low, high);
  }

  /// Sorts the pairs in `range` and returns a factory of walks over them.
  private static Supplier<PairWalk> sorted(
      SlotPage[] directory, int size, byte[][] segments, KeyRange range) {
    long[] references = new long[size];
    long[] prefixes = new long[size];
    int found = 0;
    int inRange = 0;
    SlotPage before = null;
    for (var page : directory) {
      if (page != before) {
        found += page.collect(references, found);
        before = page;
      }
    }
    for (int i = 0; i < found; i++) {
      var key = PairHeap.key(segments, references[i]);
      if (range.contains(key)) {
        prefixes[inRange] = KeyPrefix.of(key);
        references[inRange++] = references[i];
      }
    }
    SortedPairs.sort(prefixes, references, 0, inRange, segments);
    int end = inRange;
    return () -> new SortedWalk(prefixes, references, end, segments);
  }
}

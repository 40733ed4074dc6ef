package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.run.BloomFilter;
import io.concordkv.storage.engine.run.SortedRun;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The writes since the last switch of memtables. The loop writes the newest memtable; after a
/// switch it never changes again.
///
/// All versions of a key stay, since they are few and views read at a sequence number. A flush
/// writes only the newest version, because a view that needs an older one keeps the memtable
/// itself.
public final class Memtable {
  /// The number of pair bytes for each word of the filter. When the memtable is full of small
  /// pairs, about 2% of absent keys pass the filter. A larger filter would cost each put a cache
  /// miss.
  private static final int BYTES_PER_WORD = 1024;

  /// The size of the filter until the pairs outgrow it. A node has thousands of small memtables.
  private static final int FIRST_WORDS = 1024;

  /// The number of open views that read it.
  final AtomicInteger views = new AtomicInteger();

  private final VersionedMap map;

  /// A Bloom filter with four bits for each key in one word, so that most gets of absent keys need
  /// one load. Bits are only added, so every view has at least the bits of its own keys.
  private volatile long @Nullable [] filter;

  private final int words;

  /// The range tombstones. The object is immutable, so a view can keep it.
  private MemtableRanges ranges = MemtableRanges.NONE;

  /// Replaced by each addition. A reader may see later pairs and skips them.
  private ComputedLayers layers = ComputedLayers.NONE;

  /// The mark of the last write.
  private long mark;

  /// The sequence number of the last write.
  private long sequence;

  /// `mark` and `sequence` are those of the newest earlier batch. `bytes` is the expected size.
  public Memtable(MemtableLayout layout, long mark, long sequence, long bytes) {
    map = layout.create();
    words = Integer.highestOneBit(Math.clamp(bytes / BYTES_PER_WORD, 1, 1 << 24));
    this.mark = mark;
    this.sequence = sequence;
  }

  /// An array with this memtable before the `older` ones.
  public Memtable[] ahead(Memtable[] older) {
    var all = new Memtable[older.length + 1];
    System.arraycopy(older, 0, all, 1, older.length);
    all[0] = this;
    return all;
  }

  /// Counts a view of `all` that opens (1) or closes (-1). Any thread may call it.
  public static void countViews(Memtable[] all, int change) {
    for (var each : all) {
      each.views.addAndGet(change);
    }
  }

  /// The approximate memory size of `all` in bytes.
  public static long bytesOf(Memtable[] all) {
    long bytes = 0;
    for (var each : all) {
      bytes += each.bytes();
    }
    return bytes;
  }

  /// Adds a version of `key` at `sequence`, which must not be below that of any earlier write. A
  /// null `value` deletes.
  public void put(Bytes key, @Nullable Bytes value, long sequence) {
    long hash = BloomFilter.hash(key);
    map.put(key, hash, value, sequence);
    var all = filter;
    if (all == null || (all.length < words && map.bytes() > (long) BYTES_PER_WORD * all.length)) {
      filter = filterOfAll(all == null ? Math.min(words, FIRST_WORDS) : words);
    } else {
      all[word(all, hash)] |= bits(hash);
    }
  }

  private long[] filterOfAll(int length) {
    var all = new long[length];
    var keys = map.walk(Long.MAX_VALUE);
    for (keys.toCeiling(Bytes.EMPTY); keys.valid(); keys.next()) {
      long hash = BloomFilter.hash(keys.key());
      all[word(all, hash)] |= bits(hash);
    }
    return all;
  }

  /// Writes the changes of a batch from `sequence` on and returns the last number used. A range
  /// deletion covers all lower numbers, so the changes behind it get the next number.
  public long write(WriteBatch batch, long sequence) {
    long at = sequence;
    var changes = batch.singleChanges();
    for (int i = 0; i < changes.size(); i++) {
      switch (changes.get(i)) {
        case WriteBatch.Change.Put(var key, var value) -> put(key, value, at);
        case WriteBatch.Change.Delete(var key) -> put(key, null, at);
        case WriteBatch.Change.DeleteRange(var range) -> ranges = ranges.with(range, ++at);
      }
    }
    for (var pairs : batch.computedPairs()) {
      layers = layers.with(pairs, at);
    }
    wrote(at, batch.mark() == 0 ? mark : batch.mark());
    return at;
  }

  /// Marks the batch with this number and mark as complete.
  public void wrote(long sequence, long mark) {
    this.sequence = sequence;
    this.mark = mark;
  }

  /// The version of `key` visible at `sequence`, or null if there is none. `hash` is
  /// [BloomFilter#hash] of the key.
  public @Nullable KeyVersion find(Bytes key, long hash, long sequence) {
    var seen = layers;
    var single = findSingle(key, hash, sequence);
    return seen.isEmpty() ? single : seen.newer(single, key, sequence);
  }

  private @Nullable KeyVersion findSingle(Bytes key, long hash, long sequence) {
    var all = filter;
    if (all == null) {
      return null;
    }
    long bits = bits(hash);
    return (all[word(all, hash)] & bits) == bits ? map.find(key, hash, sequence) : null;
  }

  /// The version of `key` visible at `sequence`, for a reader that sees the deleted ranges `seen`.
  public @Nullable KeyVersion find(Bytes key, long hash, long sequence, MemtableRanges seen) {
    var version = find(key, hash, sequence);
    long deleted = seen.isEmpty() ? 0 : seen.sequenceAt(key);
    return deleted == 0 || (version != null && version.sequence() >= deleted)
        ? version
        : new KeyVersion(deleted, null);
  }

  /// A walk over the keys visible at `sequence`, including deleted ones.
  public SortedRun walk(long sequence) {
    return layered(sequence);
  }

  private VersionedRun layered(long sequence) {
    return layers.over(map.walk(sequence), sequence);
  }

  /// A walk over the keys visible at `sequence`, for a reader that sees the deleted ranges `seen`.
  public SortedRun run(long sequence, MemtableRanges seen) {
    return seen.isEmpty() ? layered(sequence) : new RangedRun(layered(sequence), seen, true);
  }

  /// A walk in which each key in a deleted range of `seen` is a tombstone, which scans can learn to
  /// skip.
  public SortedRun runWithTombstones(long sequence, MemtableRanges seen) {
    return seen.isEmpty() ? layered(sequence) : new RangedRun(layered(sequence), seen, false);
  }

  /// The ranges deleted so far. A view keeps the object of its creation time.
  public MemtableRanges ranges() {
    return ranges;
  }

  public boolean isEmpty() {
    return map.keys() == 0 && ranges.isEmpty() && layers.isEmpty();
  }

  public boolean isFull(long maxBytes) {
    return bytes() >= maxBytes || ranges.size() >= MemtableRanges.MAX;
  }

  /// The approximate change of the number of keys. Assumes that deleted keys existed.
  public long growth() {
    return 2 * live() - keys();
  }

  /// The mark of the newest batch in this or an earlier memtable.
  public long mark() {
    return mark;
  }

  /// The sequence number of that batch.
  public long sequence() {
    return sequence;
  }

  /// The number of keys, including deleted ones.
  public long keys() {
    return map.keys() + layers.pairs();
  }

  /// The number of keys without a deletion as newest version.
  public long live() {
    return map.live() + layers.pairs();
  }

  /// The approximate memory size in bytes. Computed pairs need none.
  public long bytes() {
    var all = filter;
    return map.bytes() + ranges.bytes() + (all == null ? 0 : 8L * all.length);
  }

  private static int word(long[] filter, long hash) {
    return (int) (hash >>> 32) & (filter.length - 1);
  }

  private static long bits(long hash) {
    return 1L << hash | 1L << (hash >>> 6) | 1L << (hash >>> 12) | 1L << (hash >>> 18);
  }
}

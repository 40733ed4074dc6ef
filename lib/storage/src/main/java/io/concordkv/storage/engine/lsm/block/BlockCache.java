package io.concordkv.storage.engine.lsm.block;

import io.concordkv.storage.engine.budget.CacheAdmission;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// A cache of recently read blocks with a size limit. Thread-safe.
///
/// The clock algorithm chooses the block to evict (Corbató, 1968): a hand goes around and takes the
/// first block that was not used since its last visit. A full cache takes a data block only at its
/// second miss ([CacheAdmission]).
///
/// The key is the table id and the position. Ids are unique except for copies, whose positions
/// differ. So blocks of deleted tables are never found, and the hand evicts them.
///
/// Several engines may share a cache, each with a view of its own ([#view()]): equal table ids of
/// different engines never meet.
///
/// A block may have one entry in [BlockLinks], which is removed with it.
public final class BlockCache {
  private static final int MAX_SHARDS = 8;

  /// A block must fit into a shard, and the filter of a large table has more than 1 MiB.
  private static final long MIN_SHARD_BYTES = 4 << 20;

  private static final int BYTES_PER_BUCKET = 4096;

  /// The bits of a key for the offset in the table. The higher ones have the number of the view.
  /// There is no room in the id of the table: it can use all bits.
  private static final int OFFSET_BITS = 40;

  private final Shard[] shards;
  private final AtomicLong views;
  private final long view;
  private final LongAdder hits = new LongAdder();
  private final LongAdder misses = new LongAdder();

  public BlockCache(long bytes) {
    shards = new Shard[Integer.highestOneBit(Math.clamp(bytes / MIN_SHARD_BYTES, 1, MAX_SHARDS))];
    views = new AtomicLong();
    view = 0;
    for (int i = 0; i < shards.length; i++) {
      shards[i] = new Shard(bytes / shards.length);
    }
  }

  private BlockCache(BlockCache whole) {
    shards = whole.shards;
    views = whole.views;
    view = views.incrementAndGet() << OFFSET_BITS;
  }

  /// The same cache for another engine, with hits and misses of its own.
  public BlockCache view() {
    return new BlockCache(this);
  }

  public @Nullable Block get(long table, long at) {
    long offset = at ^ view;
    long hash = hash(table, offset);
    var block = shard(hash).get((int) hash, table, offset);
    (block == null ? misses : hits).increment();
    return block;
  }

  /// Adds a block, and evicts others if necessary.
  public void put(long table, long at, Block block) {
    long offset = at ^ view;
    long hash = hash(table, offset);
    boolean _ = shard(hash).put((int) hash, table, offset, block, true);
  }

  /// Adds a block if it fits without an eviction, or if it was offered recently. Returns whether
  /// the cache has it.
  public boolean offer(long table, long at, Block block) {
    long offset = at ^ view;
    long hash = hash(table, offset);
    return shard(hash).put((int) hash, table, offset, block, false);
  }

  /// Whether a block of `bytes` fits without an eviction.
  public boolean hasRoom(long table, long at, long bytes) {
    var shard = shard(hash(table, at ^ view));
    return shard.bytes + bytes <= shard.limit;
  }

  /// Whether a block of `bytes` would leave room for others.
  public boolean isWorthCaching(long bytes) {
    return bytes <= shards[0].limit / 2;
  }

  /// Sets the size limit for all views, and evicts the blocks beyond it.
  public void resize(long bytes) {
    for (var shard : shards) {
      shard.resize(bytes / shards.length);
    }
  }

  /// Lets entry `at` of `links` refer to a cached block until its eviction. An earlier link to the
  /// block is removed.
  public void lead(BlockLinks links, int at, long table, long start) {
    long offset = start ^ view;
    long hash = hash(table, offset);
    shard(hash).lead(links, at, (int) hash, table, offset);
  }

  /// Counts a hit through a link.
  public void found() {
    hits.increment();
  }

  /// The size of all cached blocks, of all views.
  public long bytes() {
    long sum = 0;
    for (var shard : shards) {
      sum += shard.bytes;
    }
    return sum;
  }

  /// The number of hits.
  public long hits() {
    return hits.sum();
  }

  /// The number of misses.
  public long misses() {
    return misses.sum();
  }

  private Shard shard(long hash) {
    return shards[(int) (hash >>> 61) & (shards.length - 1)];
  }

  private static long hash(long table, long offset) {
    long hash = ((table * 0x9E3779B97F4A7C15L) ^ offset) * 0xD6E8FEB86659FD93L;
    return hash ^ (hash >>> 29);
  }

  private static final class Entry {
    final long table;
    final long offset;
    final Block block;
    final int hash;

    /// The next entry in the same bucket, or null at its end.
    volatile @Nullable Entry chain;

    /// The link to this block and its index. Guarded by the lock of the shard.
    @Nullable BlockLinks links;

    int at;

    Entry(long table, long offset, Block block, int hash) {
      this.table = table;
      this.offset = offset;
      this.block = block;
      this.hash = hash;
    }

    void lead(@Nullable BlockLinks others, int otherAt) {
      if (links != null) {
        links.set(at, null);
      }
      links = others;
      at = otherAt;
      if (others != null) {
        others.set(otherAt, block);
      }
    }
  }

  /// A hash table with chains, and the same entries in a ring for the clock hand.
  ///
  /// Lookups take no lock, because a preempted lock holder would stop all readers, and some blocks
  /// are needed by every read. Writers change one chain link at a time under the lock. New entries
  /// come first in a chain, and a removed entry still leads to the next one. So a lookup always
  /// finds an entry that stays in the chain.
  @SuppressWarnings("NonAtomicVolatileUpdate") // only the holder of the lock writes
  private static final class Shard {
    private final ReentrantLock lock = new ReentrantLock();
    private final CacheAdmission admission = new CacheAdmission();

    /// The size limit of this shard in bytes.
    private volatile long limit;

    /// The hash table, with the first entry of each chain. Readers use it without the lock.
    private volatile AtomicReferenceArray<@Nullable Entry> buckets;

    /// The entries in the order in which the hand visits them.
    private @Nullable Entry[] ring = new Entry[64];

    /// The number of entries, which fill the start of [#ring].
    private int count;

    /// The index in [#ring] of the next candidate for eviction.
    private int hand;

    /// The size of all entries of this shard.
    private volatile long bytes;

    Shard(long limit) {
      this.limit = limit;
      buckets = new AtomicReferenceArray<>(bucketsFor(limit));
    }

    private static int bucketsFor(long limit) {
      return Integer.highestOneBit(Math.clamp(limit / BYTES_PER_BUCKET, 16, 1 << 20));
    }

    void resize(long newLimit) {
      lock.lock();
      try {
        limit = newLimit;
        makeRoom(0);
        if (bucketsFor(limit) > buckets.length()) {
          // A concurrent lookup may miss an entry, which only costs it a read.
          buckets = new AtomicReferenceArray<>(bucketsFor(limit));
          for (int i = 0; i < count; i++) {
            chain(Objects.requireNonNull(ring[i]));
          }
        }
      } finally {
        lock.unlock();
      }
    }

    @Nullable Block get(int hash, long table, long offset) {
      var entry = find(hash, table, offset);
      if (entry == null) {
        return null;
      }
      entry.block.use();
      return entry.block;
    }

    void lead(BlockLinks links, int at, int hash, long table, long offset) {
      lock.lock();
      try {
        var entry = find(hash, table, offset);
        if (entry != null) {
          entry.lead(links, at);
        }
      } finally {
        lock.unlock();
      }
    }

    private @Nullable Entry find(int hash, long table, long offset) {
      var all = buckets;
      var entry = all.get(hash & (all.length() - 1));
      while (entry != null && (entry.offset != offset || entry.table != table)) {
        entry = entry.chain;
      }
      return entry;
    }

    boolean put(int hash, long table, long offset, Block block, boolean always) {
      lock.lock();
      try {
        if (find(hash, table, offset) != null) {
          return true;
        }
        int charge = block.charge();
        boolean admitted = always || bytes + charge <= limit || admission.admits(hash, count);
        if (charge > limit || !admitted) {
          return false;
        }
        makeRoom(charge);
        var entry = new Entry(table, offset, block, hash);
        chain(entry);
        if (count == ring.length) {
          ring = Arrays.copyOf(ring, 2 * ring.length);
        }
        ring[count++] = entry;
        bytes += charge;
        return true;
      } finally {
        lock.unlock();
      }
    }

    private void chain(Entry entry) {
      entry.chain = buckets.get(bucket(entry.hash));
      buckets.set(bucket(entry.hash), entry);
    }

    private void makeRoom(long charge) {
      while (bytes + charge > limit) {
        evictOne();
      }
    }

    private int bucket(int hash) {
      return hash & (buckets.length() - 1);
    }

    private void evictOne() {
      while (true) {
        hand = hand >= count ? 0 : hand;
        var entry = ring[hand];
        if (entry != null && !entry.block.isUsed()) {
          unchain(entry);
          entry.lead(null, 0);
          bytes -= entry.block.charge();
          // The newest entry fills the gap. The hand passes it, so that it gets a whole round.
          ring[hand++] = ring[--count];
          ring[count] = null;
          return;
        }
        if (entry != null) {
          entry.block.forgetUse();
        }
        hand++;
      }
    }

    private void unchain(Entry gone) {
      int bucket = bucket(gone.hash);
      Entry before = null;
      for (var entry = buckets.get(bucket); entry != null && entry != gone; entry = entry.chain) {
        before = entry;
      }
      if (before == null) {
        buckets.set(bucket, gone.chain);
      } else {
        before.chain = gone.chain;
      }
    }
  }
}

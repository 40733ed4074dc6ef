package io.concordkv.storage.engine.bplustree.page;

import io.concordkv.storage.engine.budget.CacheAdmission;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// A cache for the pages of one file, limited in bytes.
///
/// A table with an entry for each unit of the file finds a page by its first unit. A hit takes two
/// loads and no lock. The clock algorithm (Corbató, 1968) selects the page to evict: the hand takes
/// one life of each page that it passes and evicts a page without lives. A get gives a leaf one
/// life and a branch several, since many gets share it. A scan gives none. A full cache takes a
/// leaf or a value only at its second miss ([CacheAdmission]).
///
/// The table has chunks only where pages are cached, and their size counts towards the limit: for a
/// large file the complete table could exceed a small cache.
public final class PageCache {
  /// The memory of a page in addition to its bytes.
  static final int OVERHEAD_BYTES = 48;

  /// The number of file units in a chunk of the table.
  static final int CHUNK = 64;

  /// The memory of a chunk.
  static final int CHUNK_BYTES = 96 + 9 * CHUNK;

  private static final byte LEAF_LIVES = 1;
  private static final byte BRANCH_LIVES = 4;

  private static final VarHandle PAGE = MethodHandles.arrayElementVarHandle(byte[][].class);

  /// The cache entries of some units. Arrays instead of an object for each page save one load.
  private static final class Chunk {
    int count;
    final byte[] @Nullable [] pages = new byte[CHUNK][];

    /// The number of times that the hand still passes over the page.
    final byte[] lives = new byte[CHUNK];

    /// The index of the page in the ring.
    final int[] ringAt = new int[CHUNK];
  }

  private final ReentrantLock lock = new ReentrantLock();
  private final CacheAdmission admission = new CacheAdmission();

  /// The cached pages, in chunks by their unit. Readers need no lock.
  private volatile @Nullable Chunk[] chunks = new Chunk[16];

  /// The first units of all cached pages.
  private long[] ring = new long[64];

  /// The limit in bytes.
  private long limit;

  /// The number of cached pages.
  private int count;

  /// The position in the ring at which the next eviction starts.
  private int hand;

  /// The memory of the pages and the chunks.
  private long bytes;

  public PageCache(long limit) {
    this.limit = limit;
  }

  /// The cached page at `place`, or null. `used` extends its time in the cache.
  public @Nullable TreePage get(long place, long generation, boolean used) {
    long unit = PageFormat.unit(place);
    var chunk = chunk(chunks, unit);
    if (chunk == null) {
      return null;
    }
    int slot = (int) (unit % CHUNK);
    var data = (byte[]) PAGE.getAcquire(chunk.pages, slot);
    if (data == null || (long) PageFormat.LONG.get(data, PageFormat.GENERATION_AT) != generation) {
      return null;
    }
    if (used) {
      byte lives = lives(data);
      if (chunk.lives[slot] != lives) {
        chunk.lives[slot] = lives;
      }
    }
    return new TreePage(data, place);
  }

  public void put(TreePage page, boolean used) {
    lock.lock();
    try {
      int charge = charge(page.data);
      if (charge + CHUNK_BYTES > limit / 4) {
        return;
      }
      long unit = PageFormat.unit(page.place);
      int slot = (int) (unit % CHUNK);
      var there = at(unit);
      if (there != null) {
        if ((long) PageFormat.LONG.get(there, PageFormat.GENERATION_AT) == page.generation) {
          return;
        }
        drop(unit);
      }
      boolean fits = bytes + charge + CHUNK_BYTES <= limit;
      if (!fits && lives(page.data) == LEAF_LIVES && !admission.admits(unit, count)) {
        return;
      }
      makeRoom(charge + CHUNK_BYTES);
      if (count == ring.length) {
        ring = Arrays.copyOf(ring, 2 * count);
      }
      var chunk = chunkFor(unit);
      chunk.count++;
      chunk.lives[slot] = used ? lives(page.data) : 0;
      chunk.ringAt[slot] = count;
      ring[count++] = unit;
      bytes += charge;
      PAGE.setRelease(chunk.pages, slot, page.data);
    } finally {
      lock.unlock();
    }
  }

  /// Removes the page at `place`.
  public void remove(long place) {
    lock.lock();
    try {
      long unit = PageFormat.unit(place);
      if (at(unit) != null) {
        drop(unit);
      }
    } finally {
      lock.unlock();
    }
  }

  /// Sets the limit, and evicts the pages beyond it.
  public void resize(long newLimit) {
    lock.lock();
    try {
      limit = newLimit;
      makeRoom(0);
    } finally {
      lock.unlock();
    }
  }

  /// Removes all pages and accepts no new ones.
  public void close() {
    resize(0);
  }

  /// The memory of the pages and the table.
  public long bytes() {
    lock.lock();
    try {
      return bytes;
    } finally {
      lock.unlock();
    }
  }

  /// The page that begins at `unit`, of any generation. Requires the lock.
  private byte @Nullable [] at(long unit) {
    var chunk = chunk(chunks, unit);
    return chunk == null ? null : chunk.pages[(int) (unit % CHUNK)];
  }

  /// The chunk with `unit`, or null. A damaged reference may contain any number.
  private static @Nullable Chunk chunk(@Nullable Chunk[] all, long unit) {
    long index = unit / CHUNK;
    return index < all.length ? all[(int) index] : null;
  }

  /// The chunk of a cached page.
  private Chunk chunk(long unit) {
    return Objects.requireNonNull(chunks[(int) (unit / CHUNK)]);
  }

  private Chunk chunkFor(long unit) {
    int index = (int) (unit / CHUNK);
    var all = chunks;
    if (index >= all.length) {
      all = Arrays.copyOf(all, Math.max(index + 1, 2 * all.length));
      chunks = all;
    }
    var chunk = all[index];
    if (chunk == null) {
      chunk = new Chunk();
      bytes += CHUNK_BYTES;
      all[index] = chunk;
      chunks = all;
    }
    return chunk;
  }

  private void makeRoom(long charge) {
    while (bytes + charge > limit) {
      evictOne();
    }
  }

  private void evictOne() {
    while (true) {
      hand = hand >= count ? 0 : hand;
      long unit = ring[hand];
      var chunk = chunk(unit);
      int slot = (int) (unit % CHUNK);
      if (chunk.lives[slot] == 0) {
        drop(unit);
        // The newest page has filled the gap. The hand passes it, so that it gets a whole round.
        hand++;
        return;
      }
      chunk.lives[slot]--;
      hand++;
    }
  }

  private void drop(long unit) {
    var chunk = chunk(unit);
    int slot = (int) (unit % CHUNK);
    bytes -= charge(Objects.requireNonNull(chunk.pages[slot]));
    PAGE.setRelease(chunk.pages, slot, null);
    long last = ring[--count];
    ring[chunk.ringAt[slot]] = last;
    chunk(last).ringAt[(int) (last % CHUNK)] = chunk.ringAt[slot];
    if (--chunk.count == 0) {
      bytes -= CHUNK_BYTES;
      chunks[(int) (unit / CHUNK)] = null;
    }
  }

  private static byte lives(byte[] page) {
    return page[PageFormat.LEVEL_AT] == 0 ? LEAF_LIVES : BRANCH_LIVES;
  }

  private static int charge(byte[] page) {
    return page.length + OVERHEAD_BYTES;
  }
}

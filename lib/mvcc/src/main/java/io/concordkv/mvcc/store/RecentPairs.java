package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.storage.engine.run.BloomFilter;
import java.util.LinkedHashSet;
import org.jspecify.annotations.Nullable;

/// A cache of the current key-value pairs that were written or read recently. It saves most reads
/// from the engine.
///
/// A key and its mod revision identify an immutable pair, and lookups compare both. So they never
/// return a stale value. Replaced and deleted versions are removed to free their space.
///
/// The cache is set-associative: the key's hash selects a set of 16 slots. The number of entries
/// and their bytes are bounded. The table starts small and doubles when a set is full, so a
/// keyspace with few keys needs little memory. Writes and small reads evict other entries ([#add]).
/// Scans only use free space ([#offer]), so they cannot flush the cache.
///
/// Only the loop changes the cache. Workers may call [#peek] without synchronization: tables and
/// pairs have only final fields (JLS 17.5), so a race can only cause a miss.
public final class RecentPairs {
  private static final int WAYS = 16;

  /// The loop serves no larger values, and they evict no other entries.
  private static final int MAX_VALUE_BYTES = 4096;

  /// G1 gives huge arrays whole regions, so they can take twice the memory that they count for.
  private static final int MAX_OFFERED_BYTES = 256 << 10;

  private static final long MAX_BYTES = 32 << 20;

  /// The memory of an entry's objects and its slot.
  private static final long ENTRY_BYTES = 136;

  private final int capacity;

  /// The table of the cache. Readers on other threads may see an earlier one, which causes only a
  /// miss.
  private Slots slots;

  /// The weight of all cached key-value pairs; at most [#MAX_BYTES].
  private long bytes;

  /// The slot at which the next eviction for memory starts.
  private int hand;

  /// Counts the replacements in full sets, so that they rotate through the ways.
  private int evictions;

  /// The limit that this cache shares with those of other shards, or null.
  private @Nullable Pool pool;

  private static final class Slots {
    final @Nullable KeyValue[] pairs;
    final int[] hashes;
    final int ways;

    Slots(int count) {
      pairs = new KeyValue[count];
      hashes = new int[count];
      ways = Math.min(count, WAYS);
    }

    int first(int hash) {
      return (hash * ways) & (pairs.length - 1);
    }

    /// The slot of `key`, or -1.
    int find(Bytes key, int hash) {
      for (int slot = first(hash), end = slot + ways; slot < end; slot++) {
        var pair = hashes[slot] == hash ? pairs[slot] : null;
        if (pair != null && pair.key().equals(key)) {
          return slot;
        }
      }
      return -1;
    }

    /// An empty slot in the set of `hash`, or -1.
    int findEmpty(int hash) {
      for (int slot = first(hash), end = slot + ways; slot < end; slot++) {
        if (pairs[slot] == null) {
          return slot;
        }
      }
      return -1;
    }

    Slots doubled() {
      var larger = new Slots(2 * pairs.length);
      for (int old = 0; old < pairs.length; old++) {
        if (pairs[old] != null) {
          int slot = larger.findEmpty(hashes[old]);
          larger.pairs[slot] = pairs[old];
          larger.hashes[slot] = hashes[old];
        }
      }
      return larger;
    }
  }

  /// @param pairs the capacity: a power of two, at least 4
  RecentPairs(int pairs) {
    Check.that(
        pairs >= 4 && Integer.bitCount(pairs) == 1,
        "the capacity is a power of two and at least 4");
    capacity = pairs;
    slots = new Slots(Math.min(capacity, WAYS));
  }

  /// The pair of `entry`; null if it is not cached, or too large for the loop.
  @Nullable KeyValue find(LiveEntry entry) {
    return entry.valueBytes() > MAX_VALUE_BYTES ? null : peek(entry);
  }

  /// The pair of `entry`; null if it is not cached. Any thread may call it.
  @Nullable KeyValue peek(LiveEntry entry) {
    var seen = slots;
    int slot = seen.find(entry.key(), hash(entry.key()));
    var pair = slot < 0 ? null : seen.pairs[slot];
    // The loop may have given the slot to another key since the search.
    return pair != null && pair.modRevision() == entry.main() && pair.key().equals(entry.key())
        ? pair
        : null;
  }

  /// Caches the current version of a key, and evicts other entries if necessary.
  void add(KeyValue pair) {
    long before = bytes;
    int hash = hash(pair.key());
    remove(pair.key(), hash);
    if (pair.value().length() <= MAX_VALUE_BYTES) {
      int slot = makeEmptySlot(hash);
      insert(slot >= 0 ? slot : slots.first(hash) + (evictions++ & (slots.ways - 1)), hash, pair);
    }
    while (bytes > MAX_BYTES) {
      var _ = dropOne();
    }
    reportSize(before);
  }

  /// Caches the current version of a key if that evicts no other key. Returns whether it did.
  boolean offer(KeyValue pair) {
    long before = bytes;
    int hash = hash(pair.key());
    remove(pair.key(), hash);
    long limit =
        pool == null ? MAX_BYTES : Math.min(MAX_BYTES, pool.maxBytes - pool.bytes + before);
    int slot =
        weight(pair) <= Math.min(MAX_OFFERED_BYTES, limit - bytes) ? makeEmptySlot(hash) : -1;
    if (slot >= 0) {
      insert(slot, hash, pair);
    }
    reportSize(before);
    return slot >= 0;
  }

  void remove(Bytes key) {
    long before = bytes;
    remove(key, hash(key));
    reportSize(before);
  }

  private void remove(Bytes key, int hash) {
    int slot = slots.find(key, hash);
    if (slot >= 0) {
      put(slot, null);
    }
  }

  void clear() {
    long before = bytes;
    slots = new Slots(slots.ways);
    bytes = 0;
    hand = 0;
    reportSize(before);
  }

  /// Drops a pair if there is one, and returns its size.
  private long dropOne() {
    long before = bytes;
    while (bytes == before && bytes > 0) {
      put(hand, null);
      hand = (hand + 1) & (slots.pairs.length - 1);
    }
    return before - bytes;
  }

  /// Counts the pairs towards the limit of `next` from now on, or towards none if it is null.
  /// Returns the previous pool.
  @Nullable Pool moveTo(@Nullable Pool next) {
    var before = pool;
    if (before != null) {
      before.remove(this);
    }
    pool = next;
    if (next != null) {
      next.resized(this, 0);
    }
    return before;
  }

  private void reportSize(long before) {
    if (pool != null && bytes != before) {
      pool.resized(this, before);
    }
  }

  /// Grows the table until the set of `hash` has an empty slot. Returns it, or -1 at the capacity.
  private int makeEmptySlot(int hash) {
    int slot = slots.findEmpty(hash);
    while (slot < 0 && slots.pairs.length < capacity) {
      slots = slots.doubled();
      slot = slots.findEmpty(hash);
    }
    return slot;
  }

  @SuppressWarnings("ReferenceEquality") // the same object shows that the key was not copied
  private void insert(int slot, int hash, KeyValue pair) {
    // The key may be a slice of a frame with many entries.
    var key = pair.key().detached();
    slots.hashes[slot] = hash;
    put(
        slot,
        key == pair.key()
            ? pair
            : new KeyValue(
                key,
                pair.createRevision(),
                pair.modRevision(),
                pair.version(),
                pair.lease(),
                pair.value()));
  }

  long bytes() {
    return bytes;
  }

  private void put(int slot, @Nullable KeyValue pair) {
    bytes += weight(pair) - weight(slots.pairs[slot]);
    slots.pairs[slot] = pair;
  }

  /// A value retains the whole array that it is a slice of.
  private static long weight(@Nullable KeyValue pair) {
    return pair == null ? 0 : ENTRY_BYTES + pair.key().length() + pair.value().sharedArray().length;
  }

  private static int hash(Bytes key) {
    return (int) BloomFilter.hash(key);
  }

  /// One limit for the caches of recent pairs of several keyspaces. Beyond it, the caches drop one
  /// pair each, round-robin. Belongs to the loop.
  public static final class Pool {
    private final long maxBytes;

    /// The caches that may have pairs; the first one drops next.
    private final LinkedHashSet<RecentPairs> caches = new LinkedHashSet<>();

    private long bytes;

    public Pool(long maxBytes) {
      this.maxBytes = maxBytes;
    }

    /// The size of all cached pairs.
    public long bytes() {
      return bytes;
    }

    /// Reports that `cache` has changed its size from `before`.
    void resized(RecentPairs cache, long before) {
      bytes += cache.bytes() - before;
      if (before == 0) {
        caches.add(cache);
      }
      while (bytes > maxBytes) {
        var next = caches.removeFirst();
        bytes -= next.dropOne();
        if (next.bytes() > 0) {
          caches.add(next);
        }
      }
    }

    void remove(RecentPairs cache) {
      caches.remove(cache);
      bytes -= cache.bytes();
    }
  }
}

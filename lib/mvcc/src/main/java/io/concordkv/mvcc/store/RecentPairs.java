package io.concordkv.mvcc.store;

import io.concordkv.base.Check;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.index.LiveEntry;
import java.util.LinkedHashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A cache of pairs that were written or read recently. It saves most reads from the engine.
///
/// A key and its mod revision identify an immutable pair. So an entry is never stale, and changes
/// need no invalidation. The cache is 4-way set-associative: the revision selects the set, and a
/// full set replaces its oldest entry. The number of entries and their bytes are bounded. The table
/// starts small and doubles as long as a set is full, so a keyspace with few keys needs little
/// memory.
public final class RecentPairs {
  private static final int WAYS = 4;
  private static final int MAX_VALUE_BYTES = 4096;
  private static final long MAX_BYTES = 32 << 20;

  private static final int FEWEST = 16;

  private final int most;
  private int sets;
  private @Nullable KeyValue[] places;
  private byte[] oldest;
  private long bytes;
  private int hand;
  private @Nullable Pool pool;

  /// @param pairs the capacity: a power of two, at least 4
  RecentPairs(int pairs) {
    Check.that(
        pairs >= WAYS && Integer.bitCount(pairs) == 1,
        "the capacity is a power of two and at least 4");
    most = pairs;
    places = new KeyValue[Math.min(pairs, FEWEST)];
    sets = places.length / WAYS;
    oldest = new byte[sets];
  }

  /// The pair of `entry`; null if it is not cached.
  @Nullable KeyValue find(LiveEntry entry) {
    int first = set(entry.main()) * WAYS;
    for (int place = first; place < first + WAYS; place++) {
      var pair = places[place];
      if (pair != null && pair.modRevision() == entry.main() && pair.key().equals(entry.key())) {
        return pair;
      }
    }
    return null;
  }

  /// Caches `pair`. It retains the buffer that its value is a slice of.
  @SuppressWarnings("ReferenceEquality") // the same array shows that the key was not copied
  void add(KeyValue pair) {
    if (pair.value().length() > MAX_VALUE_BYTES) {
      return;
    }
    long before = bytes;
    while (places.length < most && places[next(pair)] != null) {
      grow();
    }
    // The key may be a slice of a frame with many entries.
    var key = pair.key().detached();
    insert(
        key.sharedArray() == pair.key().sharedArray()
            ? pair
            : new KeyValue(
                key,
                pair.createRevision(),
                pair.modRevision(),
                pair.version(),
                pair.lease(),
                pair.value()));
    while (bytes > MAX_BYTES) {
      var _ = dropOne();
    }
    if (pool != null) {
      pool.resized(this, before);
    }
  }

  /// Drops a pair if there is one, and returns its size.
  long dropOne() {
    long before = bytes;
    while (bytes == before && bytes > 0) {
      put(hand, null);
      hand = (hand + 1) % places.length;
    }
    return before - bytes;
  }

  /// Counts the pairs towards the limit of `next` from now on; null: towards none. Returns the pool
  /// before.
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

  private void insert(KeyValue pair) {
    int set = set(pair.modRevision());
    put(set * WAYS + oldest[set], pair);
    oldest[set] = (byte) ((oldest[set] + 1) % WAYS);
  }

  /// The place of the next pair in the set of `pair`.
  private int next(KeyValue pair) {
    int set = set(pair.modRevision());
    return set * WAYS + oldest[set];
  }

  /// Doubles the table. The order of the pairs in each set stays.
  private void grow() {
    var old = places;
    var first = oldest;
    places = new KeyValue[2 * old.length];
    sets *= 2;
    oldest = new byte[sets];
    bytes = 0;
    for (int set = 0; set < first.length; set++) {
      for (int way = 0; way < WAYS; way++) {
        var pair = old[set * WAYS + (first[set] + way) % WAYS];
        if (pair != null) {
          insert(pair);
        }
      }
    }
  }

  /// Like [#add], for pairs that were read. Skips cached ones.
  void addAll(List<KeyValue> pairs) {
    for (var pair : pairs) {
      var entry = new LiveEntry(pair.key(), 0, pair.modRevision(), 0, 0, 0, 0);
      if (find(entry) == null) {
        add(pair);
      }
    }
  }

  long bytes() {
    return bytes;
  }

  private void put(int place, @Nullable KeyValue pair) {
    bytes += weight(pair) - weight(places[place]);
    places[place] = pair;
  }

  private static long weight(@Nullable KeyValue pair) {
    return pair == null ? 0 : pair.key().length() + pair.value().length() + 96L;
  }

  private int set(long revision) {
    return (int) revision & (sets - 1);
  }

  /// One limit for the caches of recent pairs of several keyspaces. Beyond it, the caches take
  /// turns in dropping a pair. Belongs to the loop.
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

package io.concordkv.embedded.store;

import io.concordkv.base.env.Env;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/// The memory that several stores share for their write buffers and caches. Thread-safe.
///
/// Each store states its demands. Both kinds of memory are then divided by max-min fairness: small
/// demands are met, and the larger ones get equal parts of the rest. So the shares never add up to
/// more than the limit, and an idle store leaves its part to busy ones.
public final class SharedMemory {
  /// The memory of all stores that [io.concordkv.embedded.ConcordDb] opens.
  public static final SharedMemory OF_PROCESS = new SharedMemory();

  /// The limit of a store that sets none.
  public static final long NO_LIMIT = Long.MAX_VALUE;

  /// More would not be used: five default memtables, and the buffers of the log.
  static final long MAX_BUFFER_BYTES = 216 << 20;

  /// The largest cache of a store, unless the program has set the limit.
  private static final long MAX_DEFAULT_CACHE_BYTES = 64 << 20;

  private static final long MIN_DEMAND_BYTES = 256 << 10;
  private static final int BUFFER_PERCENT = 60;

  private final List<Share> shares = new ArrayList<>();

  /// The part of one store.
  static final class Share {
    private final long limitBytes;
    private final long defaultBytes;
    private final Runnable shrunk;
    private final Part buffers = new Part();
    private final Part cache = new Part();

    /// The limit of all stores together, as of the last distribution.
    private volatile long totalBytes;

    /// Memory that the store cannot give back.
    private long heldBytes;

    /// The size of the old data that readers of the store hold.
    private long retainedBytes;

    private Share(long limitBytes, long defaultBytes, Runnable shrunk) {
      this.limitBytes = limitBytes;
      this.defaultBytes = defaultBytes;
      this.shrunk = shrunk;
    }

    long bufferBytes() {
      return buffers.bytes;
    }

    long cacheBytes() {
      return cache.bytes;
    }

    /// The limit of the memory that the old readers of all stores hold. A small memory limit does
    /// not lower it, since it only protects the heap.
    long readerLimitBytes() {
      return Math.max(defaultBytes, totalBytes / 100 * BUFFER_PERCENT);
    }

    /// The limit of all stores together.
    long totalBytes() {
      return totalBytes;
    }
  }

  private static final class Part {
    long demand = NO_LIMIT;

    /// The size that the last distribution has granted.
    volatile long bytes;

    /// The largest size since the store was last told of a smaller one.
    long peak;

    /// Whether the store must be told. It notices smaller changes within a second.
    boolean hasShrunk() {
      boolean shrunk = bytes < peak - peak / 8;
      peak = shrunk ? bytes : Math.max(peak, bytes);
      return shrunk;
    }
  }

  /// The limit for the heap of `env`. The other half of its budget is left to the program.
  static long defaultBytes(Env env) {
    return env.memory().totalBytes() / 2;
  }

  /// Adds a store with unlimited demands.
  ///
  /// @param limitBytes the smallest limit of all stores holds; if none has one, `defaultBytes`
  /// @param shrunk runs on any thread when the share has shrunk. It must not block
  synchronized Share join(long limitBytes, long defaultBytes, Runnable shrunk) {
    var share = new Share(limitBytes, defaultBytes, shrunk);
    shares.add(share);
    divide();
    return share;
  }

  synchronized void request(Share share, long bufferBytes, long cacheBytes) {
    long buffers = Math.max(bufferBytes, MIN_DEMAND_BYTES);
    long cache = Math.max(cacheBytes, MIN_DEMAND_BYTES);
    if (buffers != share.buffers.demand || cache != share.cache.demand) {
      share.buffers.demand = buffers;
      share.cache.demand = cache;
      divide();
    }
  }

  /// Records memory that a store cannot give back. Returns whether all such memory is within the
  /// limit. The shares follow at the next division.
  synchronized boolean hold(Share share, long bytes) {
    share.heldBytes = bytes;
    return heldBytes() <= share.totalBytes;
  }

  /// Records the memory that the old readers of a store hold, and returns the amount that counts
  /// against its limit: that of all stores, unless this one holds less than the average.
  synchronized long retain(Share share, long bytes) {
    share.retainedBytes = bytes;
    long all = shares.stream().mapToLong(each -> each.retainedBytes).sum();
    return Math.min(all, bytes * shares.size());
  }

  private long heldBytes() {
    return shares.stream().mapToLong(each -> each.heldBytes).sum();
  }

  synchronized void leave(Share share) {
    shares.remove(share);
    divide();
  }

  private void divide() {
    if (shares.isEmpty()) {
      return;
    }
    long limit = shares.stream().mapToLong(each -> each.limitBytes).min().orElseThrow();
    long total = limit == NO_LIMIT ? shares.getFirst().defaultBytes : limit;
    long free = Math.max(total - heldBytes(), total / 4);
    long buffers = Math.min(free / 100 * BUFFER_PERCENT, shares.size() * MAX_BUFFER_BYTES);
    divide(each -> each.buffers, buffers, MAX_BUFFER_BYTES);
    divide(each -> each.cache, free - buffers, limit == NO_LIMIT ? MAX_DEFAULT_CACHE_BYTES : limit);
    for (var share : shares) {
      share.totalBytes = total;
      boolean buffersShrunk = share.buffers.hasShrunk();
      if (share.cache.hasShrunk() || buffersShrunk) {
        share.shrunk.run();
      }
    }
  }

  private void divide(Function<Share, Part> kind, long bytes, long maxBytes) {
    var parts =
        shares.stream().map(kind).sorted(Comparator.comparingLong(each -> each.demand)).toList();
    var granted = new long[parts.size()];
    long left = bytes;
    for (int i = 0; i < granted.length; i++) {
      granted[i] = Math.min(Math.min(parts.get(i).demand, maxBytes), left / (granted.length - i));
      left -= granted[i];
    }
    for (int i = 0; i < granted.length; i++) {
      parts.get(i).bytes = Math.min(maxBytes, granted[i] + left / granted.length);
    }
  }
}

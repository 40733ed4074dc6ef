package io.concordkv.spring.cache;

import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// The leases of a cache. All entries of one tenth of the time to live share a lease, so each one
/// lives for at least nine tenths.

final class SharedExpiry {
  private static final int LEASES = 10;

  private final ConcordClient client;
  private final long ttlSeconds;
  private volatile @Nullable Window window;

  private record Window(long lease, long endNanos) {}

  /// @param timeToLive the life of an entry, or zero if entries never expire
  SharedExpiry(ConcordClient client, Duration timeToLive) {
    this.client = client;
    this.ttlSeconds = timeToLive.plusSeconds(1).minusNanos(1).toSeconds();
  }

  /// Runs a write with the present lease, and with a new one if that was revoked.
  <T> T with(LongFunction<T> write) {
    try {
      return write.apply(lease());
    } catch (ClientException.Rejected refusal) {
      if (!refusal.isNotFound()) {
        throw refusal;
      }
      window = null;
      return write.apply(lease());
    }
  }

  /// Concurrent writers may each grant one. With a lock, their timeouts in an outage would add up.
  private long lease() {
    if (ttlSeconds == 0) {
      return 0;
    }
    var present = window;
    long now = System.nanoTime();
    if (present == null || now - present.endNanos() >= 0) {
      long lease = client.lease().grant(ttlSeconds).getID();
      present = new Window(lease, now + TimeUnit.SECONDS.toNanos(ttlSeconds) / LEASES);
      window = present;
    }
    return present.lease();
  }
}

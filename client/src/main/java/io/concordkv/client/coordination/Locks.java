package io.concordkv.client.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.client.ConcordClient;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/// Named locks that exclude all clients of the cluster, also those that use etcd's `concurrency`
/// package. Requests are granted first in, first out. It is thread-safe.
public final class Locks {
  private static final Duration UNLIMITED = Duration.ofNanos(Long.MAX_VALUE);

  private final ConcordClient client;

  public Locks(ConcordClient client) {
    this.client = client;
  }

  /// Waits until the lock is free and acquires it.
  ///
  /// @param timeToLive time after which a crashed client loses the lock, rounded up to seconds
  public HeldLock acquire(String name, Duration timeToLive) throws InterruptedException {
    try {
      return lock(name, timeToLive, UNLIMITED);
    } catch (TimeoutException e) {
      throw new IllegalStateException(e);
    }
  }

  /// As [#acquire], but returns an empty result if the lock is not free within `patience`.
  public Optional<HeldLock> tryAcquire(String name, Duration timeToLive, Duration patience)
      throws InterruptedException {
    try {
      return Optional.of(lock(name, timeToLive, patience));
    } catch (TimeoutException e) {
      return Optional.empty();
    }
  }

  private HeldLock lock(String name, Duration timeToLive, Duration patience)
      throws InterruptedException, TimeoutException {
    return LeasedCandidacy.enter(
        client,
        timeToLive,
        lease ->
            new HeldLock(
                QueuedCandidacy.win(client, lease, name, ByteString.EMPTY, patience), lease));
  }
}

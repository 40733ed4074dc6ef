package io.concordkv.client.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.client.ConcordClient;
import java.time.Duration;
import java.util.Optional;

/// Named locks that exclude all clients of the cluster, also those that use etcd's `concurrency`
/// package. Requests are granted first in, first out. It is thread-safe.
public final class Locks {
  private final ConcordClient client;

  /// Uses the keyspace of `client`, which must stay open to renew the leases of held locks.
  public Locks(ConcordClient client) {
    this.client = client;
  }

  /// Waits until the lock is free and acquires it.
  ///
  /// @param timeToLive time after which a crashed client loses the lock, rounded up to seconds
  public HeldLock acquire(String name, Duration timeToLive) throws InterruptedException {
    return tryAcquire(name, timeToLive, LeasedCandidacy.UNLIMITED).orElseThrow();
  }

  /// [Acquires the lock][#acquire], or returns an empty result if it is not free within `patience`.
  /// With zero patience, it writes nothing unless the lock is free.
  public Optional<HeldLock> tryAcquire(String name, Duration timeToLive, Duration patience)
      throws InterruptedException {
    return LeasedCandidacy.win(client, name, ByteString.EMPTY, timeToLive, patience)
        .map(HeldLock::new);
  }
}

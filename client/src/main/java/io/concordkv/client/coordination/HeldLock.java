package io.concordkv.client.coordination;

import io.concordkv.client.Lease;
import java.util.concurrent.CompletableFuture;

/// A lock that this client holds until it closes the lock or loses its lease.
public final class HeldLock implements AutoCloseable {
  private final QueuedCandidacy candidacy;
  private final Lease lease;

  HeldLock(QueuedCandidacy candidacy, Lease lease) {
    this.candidacy = candidacy;
    this.lease = lease;
  }

  /// The key that exists while the lock is held.
  public String key() {
    return candidacy.key().toStringUtf8();
  }

  /// The fencing token: it is greater than that of each earlier holder. A resource that remembers
  /// the greatest one can refuse a holder that lost the lock without noticing.
  public long fencingToken() {
    return candidacy.createRevision();
  }

  /// The revision of the store at which the lock was acquired.
  public long revision() {
    return candidacy.ownedRevision();
  }

  /// Whether this client certainly holds the lock. Once false, it stays false.
  public boolean held() {
    return lease.alive();
  }

  /// Completes with the reason when the lock is lost; never if it is closed before.
  public CompletableFuture<Throwable> lost() {
    return lease.lost();
  }

  /// Releases the lock. If no member is reachable, this fails, and the lock is released when its
  /// lease expires.
  @Override
  public void close() {
    lease.close();
  }
}

package io.concordkv.client.coordination;

import io.concordkv.client.kv.Guarded;
import io.concordkv.client.kv.LockLostException;
import io.concordkv.proto.etcdserverpb.Compare;
import java.util.concurrent.CompletableFuture;

/// A lock that this client holds until it closes the lock or loses its lease or its key.
public final class HeldLock implements Guarded, AutoCloseable {
  private final QueuedCandidacy candidacy;
  private final KeyOwnership ownership;

  HeldLock(KeyOwnership ownership) {
    this.candidacy = ownership.candidacy();
    this.ownership = ownership;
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

  /// A condition for `KvBatch.ifTrue`, which holds only while this client holds the lock.
  @Override
  public Compare guard() {
    return candidacy.isMine();
  }

  /// Whether this client holds the lock. It becomes false before the lease can expire, and a moment
  /// after another program has deleted the key. Once false, it stays false.
  public boolean held() {
    return ownership.held();
  }

  /// Completes with the reason when the lock is lost; never if it is closed before.
  public CompletableFuture<Throwable> lost() {
    return ownership.lost();
  }

  /// Releases the lock. If no member is reachable, this fails, and the lock is released when its
  /// lease expires.
  ///
  /// @throws LockLostException if the lock was lost before. Only the first call reports that
  @Override
  public void close() {
    ownership.close();
  }
}

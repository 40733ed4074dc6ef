package io.concordkv.base.budget;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;

/// The memory of one owner, usually a keyspace, for one [MemoryUse]. Any thread may call it.
///
/// An owner leaves as much memory free as it holds, up to a quarter of the guarantee of the use. It
/// also leaves a tenth of its memory free, up to the amount that all others hold. So smaller owners
/// continue while the largest one is at its [DynamicThreshold].
public final class MemoryAccount {
  final MemoryAccounts all;
  final String owner;

  /// Whether the [CircuitBreaker] refuses none of its reservations.
  final boolean exempt;

  MemoryAccount(MemoryAccounts all, String owner, boolean exempt) {
    this.exempt = exempt;
    this.all = all;
    this.owner = owner;
  }

  /// This account for probes and metrics, which the [CircuitBreaker] must not refuse.
  public MemoryAccount exemptFromBreaker() {
    return new MemoryAccount(all, owner, true);
  }

  /// Returns a reservation without bytes.
  public MemoryReservation open() {
    return new MemoryReservation(this);
  }

  /// The most that this owner can ever reserve.
  public long limitBytes() {
    return all.limitBytes();
  }

  /// The bytes that this owner can reserve now.
  public long freeBytes() {
    synchronized (all) {
      return all.freeBytes(owner);
    }
  }

  /// The bytes of all reservations of this owner.
  public long heldBytes() {
    synchronized (all) {
      return all.heldBytes(owner);
    }
  }

  /// Whether the [CircuitBreaker] refuses a new reservation of `bytes` now.
  public boolean exceedsRealMemory(long bytes) {
    return bytes > all.budget.breaker().freeBytes(all.use, 0);
  }

  /// The error for a call that did not get `bytes`, and has changed nothing. It has the code of
  /// etcd for an overload; its message names the limit.
  public ConcordException refusal(long bytes) {
    if (exceedsRealMemory(bytes) || (all.budget.breaker().isTripped() && bytes <= freeBytes())) {
      return CircuitBreaker.refusal(ErrorCode.TOO_MANY_REQUESTS);
    }
    return new ConcordException(
        ErrorCode.TOO_MANY_REQUESTS,
        ("%s: the limit for %s has %d bytes free for this keyspace, but the call needs %d. Reduce"
                + " the load, or give the member more memory with CONCORD_JAVA_OPTS=-Xmx...")
            .formatted(ErrorCode.MEMORY_LIMIT.message(), all.use.label(), freeBytes(), bytes));
  }
}

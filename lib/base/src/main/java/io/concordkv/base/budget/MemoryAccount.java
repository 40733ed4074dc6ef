package io.concordkv.base.budget;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;

/// The memory of one owner, usually a keyspace, for one [MemoryUse]. Any thread may call it.
///
/// An owner leaves as much memory free as it holds, up to a quarter of the guarantee of the use. So
/// small calls of other owners continue while one is at the limit.
public final class MemoryAccount {
  final MemoryAccounts all;
  final String owner;

  MemoryAccount(MemoryAccounts all, String owner) {
    this.all = all;
    this.owner = owner;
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

  /// The error for a call that did not get `bytes`, and has changed nothing. It has the code of
  /// etcd for an overload; its message names the limit.
  public ConcordException refusal(long bytes) {
    return new ConcordException(
        ErrorCode.TOO_MANY_REQUESTS,
        ("%s: the limit for %s has %d bytes free for this keyspace, but the call needs %d. Reduce"
                + " the load, or give the member more memory with CONCORD_JAVA_OPTS=-Xmx...")
            .formatted(ErrorCode.MEMORY_LIMIT.message(), all.use.label(), freeBytes(), bytes));
  }
}

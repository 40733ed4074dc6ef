package io.concordkv.client.kv;

/// A lock or a leadership is lost. If the `guard` of a transaction throws it, the transaction has
/// written nothing. If `close` throws it, another client may have held the lock meanwhile.
public final class LockLostException extends IllegalStateException {
  /// Internal: reports the loss at the release.
  public LockLostException(String key, Throwable reason) {
    super(
        "the lock or leadership with the key "
            + key
            + " was lost before its release: "
            + reason.getMessage(),
        reason);
  }

  /// Internal: reports the loss in a guard.
  public LockLostException(String key) {
    super(
        "the lock or leadership with the key "
            + key
            + " is lost, or is in another keyspace, so nothing was written");
  }
}

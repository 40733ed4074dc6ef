package io.concordkv.client.kv;

/// Ends a transaction whose [guard][OptimisticTransaction#guard] no longer holds. Nothing was
/// written.
public final class LockLostException extends IllegalStateException {
  LockLostException(String key) {
    super(
        "the lock or leadership with the key "
            + key
            + " is lost, or is in another keyspace, so nothing was written");
  }
}

package io.concordkv.client.transaction;

/// Ends a run whose reads are no longer true. The block then runs again, so only the block can see
/// this exception.
public final class TransactionConflictException extends RuntimeException {
  /// Internal: only the client throws it.
  public TransactionConflictException() {
    super(
        "another client changed keys that this transaction has read: the block runs again",
        null,
        false,
        false);
  }
}

package io.concordkv.embedded;

/// The transaction conflicts with another one that came first. It wrote nothing and can run again,
/// as [ConcordDb#transact] does.
public sealed class ConflictException extends RuntimeException permits DeadlockException {
  ConflictException(String reason) {
    super(reason);
  }
}

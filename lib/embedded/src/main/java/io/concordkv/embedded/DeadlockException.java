package io.concordkv.embedded;

/// The transaction was aborted in favour of an older one, to prevent or resolve a deadlock
/// ([Deadlocks]). It has lost its locks, wrote nothing and can run again.
public final class DeadlockException extends ConflictException {
  private final transient long to;

  DeadlockException(long to, String reason) {
    super(reason);
    this.to = to;
  }

  /// The number of the older transaction.
  long to() {
    return to;
  }
}

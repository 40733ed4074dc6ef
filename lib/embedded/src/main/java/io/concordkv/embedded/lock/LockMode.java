package io.concordkv.embedded.lock;

public enum LockMode {
  /// For reads: other owners can hold the lock in this mode, too.
  SHARED,
  EXCLUSIVE;

  /// Whether two owners cannot hold a lock in these modes at once.
  boolean conflictsWith(LockMode other) {
    return this == EXCLUSIVE || other == EXCLUSIVE;
  }
}

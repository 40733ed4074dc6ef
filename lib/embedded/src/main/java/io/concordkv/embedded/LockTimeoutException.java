package io.concordkv.embedded;

/// A lock was not granted within [LockOptions#timeout()]. The message names the holder. A write
/// that ends with this exception wrote nothing. A transaction keeps its locks, and may retry or be
/// closed.
public final class LockTimeoutException extends RuntimeException {
  LockTimeoutException(String reason) {
    super(reason);
  }
}

package io.concordkv.plugin;

import java.util.Optional;

/// Checks values before they are stored. Several threads call it at the same time. A call that
/// exceeds its time is interrupted.
public interface WriteValidator extends AutoCloseable {
  /// Returns the reason to refuse a value, which the client sees, or nothing to accept it. An
  /// accepted write may still fail.
  ///
  /// @throws Exception if the result is unknown; the write then fails
  Optional<String> validate(byte[] key, byte[] value) throws Exception;

  /// The most heap that the check of this value needs. The member reserves it first.
  default long memoryBytes(byte[] value) {
    return 0;
  }

  /// The most heap that this object keeps between calls.
  default long retainedBytes() {
    return 0;
  }

  /// Called when the validator is dropped or replaced, or when the member needs its
  /// [#retainedBytes]. The last checks may still run.
  @Override
  default void close() {}
}

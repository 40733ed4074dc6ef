package io.concordkv.replica;

import io.concordkv.raft.SnapshotMark;
import org.jspecify.annotations.Nullable;

/// A state in parts. Frozen as soon as it is ready; read by one worker at a time.
public interface SnapshotSource extends AutoCloseable {
  /// Whether the state can be read. Called repeatedly on the loop until it returns true.
  default boolean isReady() {
    return true;
  }

  SnapshotMark mark();

  /// The next part; null at the end. It has at most about 1 MiB, unless a single value is larger.
  /// Throws a [io.concordkv.base.CorruptionError] if the part is damaged; the owner of the state
  /// then starts the repair.
  @Nullable SnapshotPart next();

  @Override
  void close();
}

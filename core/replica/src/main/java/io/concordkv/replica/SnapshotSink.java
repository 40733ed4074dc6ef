package io.concordkv.replica;

import io.concordkv.base.Bytes;
import io.concordkv.raft.SnapshotMark;

/// Builds a state beside the live one, from parts in the order of the source.
public interface SnapshotSink {
  /// Adds the next part. Runs on a worker.
  void add(Bytes content);

  /// Adds the next part from the live state if that has a part `name` with this digest. Otherwise
  /// returns false and adds nothing. Runs on a worker.
  boolean addOwn(Bytes name, Bytes digest);

  /// Makes all parts durable, after the last one. Runs on a worker.
  void seal();

  /// Replaces the state by the new one in one durable step, then runs `done`. Called on the loop.
  void install(SnapshotMark mark, Runnable done);

  /// Discards the new state.
  void abandon();
}

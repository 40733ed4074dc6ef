package io.concordkv.node.table;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import org.jspecify.annotations.Nullable;

/// A part of a shard's state that is kept in memory and changed by its own log commands. Its rows
/// are in the engine of the shard, so snapshots and hashes contain them. On the loop.
///
/// A table reads no clock and no random numbers: all replicas must reach the same rows.
///
/// @param <C> its commands
interface ReplicatedTable<C extends Command> {
  /// The type of its commands. No other table may accept one of them.
  Class<C> commands();

  /// Replaces the content with that of `engine`: at the start, and after a snapshot.
  void load(Engine engine);

  /// Changes the content, and adds the changed rows to `batch`.
  ///
  /// @param by the user of the request
  /// @param index the log index of the command
  /// @return the reason of a refusal, which changes nothing, or null if the command was applied
  @Nullable ErrorCode apply(C command, Principal by, long index, WriteBatch batch);

  /// The newest feature that a release must know to open the present rows. It is called for each
  /// batch.
  ClusterFeature feature();

  /// Whether the current rows use `feature`.
  default boolean uses(ClusterFeature feature) {
    return feature() == feature;
  }

  /// Deletes the content that must not reach a new cluster that is restored from this state.
  void reset(WriteBatch batch);
}

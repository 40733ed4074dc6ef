package io.concordkv.node.shard;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Outcome;
import io.concordkv.node.command.RequestId;
import io.concordkv.raft.Role;
import io.concordkv.txn.StepResult;
import org.jspecify.annotations.Nullable;

/// Receives the events of a shard, for the node that hosts it. Called on the loop.
public interface ShardListener {
  /// Whether `request` still waits for the result of its change.
  boolean awaits(RequestId request);

  /// Tries to raise the memory for the response to an awaited request to `bytes`. Returns the size
  /// that the response may have.
  default long reserveAnswer(RequestId request, long bytes) {
    return bytes;
  }

  /// A change of the keyspace was applied, so `request` can get its response.
  void applied(RequestId request, Outcome outcome);

  /// The change of `request` was applied, and its response follows later. The request must not be
  /// repeated.
  default void executed(RequestId request) {}

  /// A step of a transaction was applied.
  void applied(RequestId request, StepResult result);

  /// A command for a table or for maintenance was applied.
  ///
  /// @param refused the reason of a refusal, or null if the command took effect
  void settled(RequestId request, @Nullable ErrorCode refused);

  /// A part of the state cannot be read. Throws the error if no peer can replace the state.
  default void damaged(CorruptionError damage) {
    throw damage;
  }

  /// The members or their alarms may have changed, also by a snapshot.
  void membersChanged();

  /// The shard map may have changed, also by a snapshot.
  void shardMapChanged();

  /// A snapshot replaced the state. The results of the changes in it are not reported.
  void restored();

  void lead(Role role, long term, long leader);
}

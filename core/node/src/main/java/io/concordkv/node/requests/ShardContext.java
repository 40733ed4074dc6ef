package io.concordkv.node.requests;

import io.concordkv.base.env.Env;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.command.Command;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.replica.Replica;
import io.concordkv.transport.Transport;
import java.util.function.BooleanSupplier;

/// The parts of a running shard that its components are built from.
///
/// @param group the id of the shard and of its Raft group
/// @param self the id of this member
/// @param witness whether this member is a witness at present
public record ShardContext(
    Env env,
    NodeConfig config,
    long group,
    long self,
    ShardStateMachine state,
    Replica replica,
    Transport transport,
    RequestDispatcher dispatcher,
    ResponseHeaders headers,
    PendingWrites writes,
    LinearizableReads reads,
    ReadAdmission admission,
    BooleanSupplier witness) {
  /// Whether the shard of a keyspace has had an unsafe recovery, and this replica leads it with all
  /// entries of earlier terms applied.
  public boolean leadsAfterRecovery() {
    var leadership = writes().steps().leadership();
    return leadership.here()
        && leadership.term() >= Command.Recover.SKIPPED_TERMS
        && leadership.term() == state().applied().last().term();
  }
}

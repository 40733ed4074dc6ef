package io.concordkv.node.maintenance;

import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.replica.Replica;
import io.concordkv.replica.ReplicaHost;

/// Finds the first shard that was created after the start of this node. A damage that the log had
/// at the start cannot have taken records of this shard or of later ones.
///
/// The node opens only shards whose creation it has seen in the log of the default shard. When its
/// replica of that shard is trusted, the log has all committed entries from before the start.
public final class LogLossHorizon {
  private final ReplicaHost host;
  private final Replica replica;
  private final ShardStateMachine state;

  /// The end of the log when the replica was first seen as trusted; -1: not yet.
  private long trustedEnd = -1;

  private boolean found;

  /// @param replica that of the default shard, with its `state`
  public LogLossHorizon(ReplicaHost host, Replica replica, ShardStateMachine state) {
    this.host = host;
    this.replica = replica;
    this.state = state;
  }

  public void sweep() {
    if (found) {
      return;
    }
    var status = replica.status();
    if (trustedEnd < 0 && !status.suspect()) {
      trustedEnd = status.last().index();
    }
    // A new leader may remove uncommitted entries from the end.
    trustedEnd = Math.min(trustedEnd, status.last().index());
    if (trustedEnd >= 0 && state.applied().last().index() >= trustedEnd) {
      found = true;
      host.intactFrom(state.shardMap().nextShard());
    }
  }
}

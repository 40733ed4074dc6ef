package io.concordkv.node;

import io.concordkv.node.cluster.ShardMap;
import io.concordkv.replica.SharedLog;

/// Deletes the tombstones of dropped shards, once no restart can bring those shards back. On the
/// loop.
final class DroppedShardPurge {
  private final SharedLog log;
  private final HostedShard defaultShard;

  /// A shard map that is durable once the default shard has flushed beyond [#index].
  private ShardMap pending;

  /// The log index that must be durable before the pending tombstones may go.
  private long index;

  /// @param defaultShard it must not have applied its log yet, so that its map is durable
  DroppedShardPurge(SharedLog log, HostedShard defaultShard) {
    this.log = log;
    this.defaultShard = defaultShard;
    pending = defaultShard.stateMachine().shardMap();
    log.forgetRemoved(pending::wasDropped);
  }

  void sweep() {
    var state = defaultShard.stateMachine();
    if (state.durableIndex() > index) {
      log.forgetRemoved(pending::wasDropped);
      pending = state.shardMap();
      index = defaultShard.replica().status().last().index();
    }
  }
}

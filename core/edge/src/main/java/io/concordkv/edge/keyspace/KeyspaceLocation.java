package io.concordkv.edge.keyspace;

import io.concordkv.node.HostedShard;
import io.concordkv.node.cluster.ShardRange;
import io.concordkv.node.cluster.ShardRouter;
import java.util.List;

/// Where the calls to a keyspace or to one of its shards are served, as a node knows it.
public sealed interface KeyspaceLocation {
  /// This node has a replica.
  record Here(HostedShard store) implements KeyspaceLocation {}

  /// Other nodes have the replicas.
  ///
  /// @param nodes their member ids
  record Elsewhere(List<Long> nodes) implements KeyspaceLocation {
    public Elsewhere {
      nodes = List.copyOf(nodes);
    }
  }

  /// This node has a replica of one shard of a sharded keyspace.
  ///
  /// @param range the keys of the shard
  record Part(HostedShard store, ShardRange range) implements KeyspaceLocation {}

  /// Every node leads the calls to the shards of the keyspace.
  record Sharded(ShardRouter router) implements KeyspaceLocation {}

  /// The keyspace is being dropped.
  record Closing() implements KeyspaceLocation {}
}

package io.concordkv.edge.keyspace;

import io.concordkv.node.cluster.ShardRouter;

/// The shards of a keyspace, as a node knows them. An etcd keyspace has one.
///
/// @param id the id of the keyspace, which is never used again
public record KeyspaceShards(int id, ShardRouter router) {}

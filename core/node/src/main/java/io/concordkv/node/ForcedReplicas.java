package io.concordkv.node;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.table.ShardKeys;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.raft.Entry;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.ReplicaConfig;
import io.concordkv.replica.SharedLog;
import io.concordkv.storage.engine.lsm.LsmDirectory;
import io.concordkv.storage.engine.lsm.LsmEngine;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Makes the replicas of a stopped node the only members of their shards, for [UnsafeRecovery].
///
/// @param self the id of the node
/// @param by the operator, for the record
record ForcedReplicas(Env env, NodeConfig config, SharedLog log, long self, String by) {
  /// Returns the action that forces the default shard and returns its log. Null if this node lacks
  /// the state, or is no member at the end of its log.
  ///
  /// @param stored the applied position of its state, or null if it has no state
  @Nullable Supplier<List<Entry>> prepareDefault(
      ConfigurationEntry first, @Nullable SnapshotMark stored) {
    return log.prepareForce(
        replica(Node.GROUP, first), applied(first, stored), alone(Node.GROUP), 0);
  }

  /// Returns the action that forces the shard of a keyspace; null if no replica has arrived, or if
  /// it has left the shard.
  ///
  /// @param defaultState lends its caches
  /// @throws CorruptionError if the state or the log of the replica is damaged
  @Nullable Supplier<List<Entry>> prepare(long shard, LsmEngine defaultState) {
    if (shard == Node.GROUP || !log.has(shard)) {
      return null;
    }
    SnapshotMark stored;
    var caches = defaultState.caches().share();
    try (var state =
        LsmDirectory.prepare(env, ShardSite.state(shard), config.lsm(), caches).get()) {
      stored = ShardKeys.applied(state);
    }
    return log.prepareForce(
        replica(shard, ShardSite.JOINS),
        applied(ShardSite.JOINS, stored),
        alone(shard),
        Command.Recover.SKIPPED_TERMS);
  }

  private ReplicaConfig replica(long shard, ConfigurationEntry first) {
    return new ReplicaConfig(shard, first, RaftConfig.of(self), 1, 0, config.catchUpBytes(), 0);
  }

  private static SnapshotMark applied(ConfigurationEntry first, @Nullable SnapshotMark stored) {
    return stored == null ? new SnapshotMark(LogPosition.START, first.next()) : stored;
  }

  private ConfigurationEntry alone(long shard) {
    var command = new Command.Recover(List.of(self), by);
    long now = env.clock().wall().toEpochMilli();
    var envelope = CommandEnvelope.of(shard, new RequestId(self, 0, 0), now, command);
    return new ConfigurationEntry(Configuration.of(List.of(self)), EnvelopeCodec.encode(envelope));
  }
}

package io.concordkv.node;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.shard.NodeLinks;
import io.concordkv.node.shard.ShardListener;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.storage.engine.lsm.LsmDirectory;
import io.concordkv.storage.engine.lsm.LsmEngine;
import org.jspecify.annotations.Nullable;

/// The state of a shard as loaded from the disk.
///
/// @param engine the storage engine of the state
/// @param discarded the reason why a damaged state was discarded; null if it was not
record StoredShard(ShardStateMachine shard, LsmEngine engine, @Nullable String discarded) {
  /// Opens the state. If it is damaged and other members have a copy, an empty state replaces it
  /// and is filled from theirs. The log stays.
  ///
  /// @param engine opens the engine of the state
  static StoredShard open(
      Env env,
      NodeConfig config,
      NodeContext node,
      ShardSite site,
      ShardEngines engine,
      SnapshotMark start,
      ShardListener listener,
      NodeLinks links) {
    try {
      return read(env, config, node, site, engine.stored().get(), start, listener, links, null);
    } catch (CorruptionError damaged) {
      if (!node.host().log().mayRenew(site.id())) {
        throw damaged;
      }
      LsmDirectory.discard(env.files(), site.state());
      var why = String.valueOf(damaged.getMessage());
      return read(env, config, node, site, engine.empty().get(), start, listener, links, why);
    }
  }

  private static StoredShard read(
      Env env,
      NodeConfig config,
      NodeContext node,
      ShardSite site,
      LsmEngine engine,
      SnapshotMark start,
      ShardListener listener,
      NodeLinks links,
      @Nullable String discarded) {
    try {
      if (engine.mark() > 0 && !node.host().log().has(site.id())) {
        throw new CorruptionError(
            "the log in "
                + env.files().describe("wal")
                + " is empty, but the state beside it is not: the log was lost. Replace this member"
                + " under a new id; with its old one it could vote twice");
      }
      var shard =
          new ShardStateMachine(
              env,
              engine,
              config.flushSchedule(),
              config.mvcc(),
              config.watch(),
              config.background().snapshotChunkBytes(),
              config.electionTimeout(),
              start,
              listener,
              links);
      return new StoredShard(shard, engine, discarded);
    } catch (CorruptionError damaged) {
      engine.close();
      throw damaged;
    }
  }
}

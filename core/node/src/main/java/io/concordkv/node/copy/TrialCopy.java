package io.concordkv.node.copy;

import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.PortableKeyspace;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapDraft;
import io.concordkv.node.journal.DestinationShard;
import java.util.List;

/// The hidden keyspace in which a restore tries the items for `default`.
///
/// Shard 1 cannot be exchanged for another shard, so it loads its items in place. The trial gets
/// the `TrialItems`, and finds their contradictions while the restore can still be cancelled.
record TrialCopy(CopyContext context) {
  /// The quota of `default` counts only after the restore. Large memtables save compactions.
  private static final KeyspaceSettings SETTINGS =
      KeyspaceSettings.DEFAULT.withQuotaBytes(1L << 50).withFlushBytes(32 << 20);

  private String name() {
    return "default~trial-" + context.copies().destination().task();
  }

  /// Creates the keyspace of the trial, unless `default` may already have staged items.
  void create(ShardMapDraft draft) {
    var map = draft.map();
    if (context.copies().destination().plan() == null
        || map.keyspace(name()) != null
        || context.copies().shards().values().stream().anyMatch(TrialCopy::isDefault)) {
      return;
    }

    var keyspace =
        PortableKeyspace.named(
            KeyspaceDescriptor.DEFAULT.with(SETTINGS), draft.nextKeyspace(), name());
    var nodes = context.keyspaces().founders(map, 0, 1).getFirst();
    long id = map.nextShard();
    draft.put(keyspace);
    draft.put(List.of(ShardDescriptor.whole(id, keyspace.id(), nodes)));
  }

  static boolean isDefault(DestinationShard shard) {
    return shard.local() == ShardMap.DEFAULT_SHARD;
  }

  boolean exists() {
    return shard() != ShardMap.DEFAULT_SHARD;
  }

  /// The id of its shard; that of `default` if there is no trial.
  long shard() {
    var keyspace = context.map().keyspace(name());
    return keyspace == null
        ? ShardMap.DEFAULT_SHARD
        : context.map().shardsOf(keyspace.id()).getFirst().id();
  }

  /// The trial in place of `default`; each other shard as it is.
  DestinationShard substitute(DestinationShard shard) {
    return isDefault(shard)
        ? DestinationShard.of(shard.source(), shard.keyspace(), shard())
            .at(shard.items(), shard.position(), shard.revision())
        : shard;
  }

  void drop(ShardMapDraft draft) {
    var keyspace = draft.map().keyspace(name());
    if (keyspace != null) {
      draft.drop(keyspace);
    }
  }
}

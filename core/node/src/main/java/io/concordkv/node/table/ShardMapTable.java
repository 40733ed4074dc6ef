package io.concordkv.node.table;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.command.Command;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/// The stored shard map, according to the log. Only shard 1 has rows.
public final class ShardMapTable implements ReplicatedTable<Command.UpdateShardMap> {
  /// The stored map.
  private ShardMap current = ShardMap.EMPTY;

  /// Each applied batch stores it, and its computation reads the whole map.
  private ClusterFeature feature = ClusterFeature.BASE;

  @Override
  public Class<Command.UpdateShardMap> commands() {
    return Command.UpdateShardMap.class;
  }

  @Override
  public ClusterFeature feature() {
    return feature;
  }

  private void use(ShardMap next) {
    current = next;
    feature = newestFeature();
  }

  private ClusterFeature newestFeature() {
    if (uses(ClusterFeature.RESULT_ARCHIVE)) {
      return ClusterFeature.RESULT_ARCHIVE;
    } else if (uses(ClusterFeature.TENANT_CERTIFICATES)) {
      return ClusterFeature.TENANT_CERTIFICATES;
    } else if (uses(ClusterFeature.SERIES_PARTITIONS)) {
      return ClusterFeature.SERIES_PARTITIONS;
    } else if (uses(ClusterFeature.DECLARATIONS)) {
      return ClusterFeature.DECLARATIONS;
    } else if (uses(ClusterFeature.DATACENTERS)) {
      return ClusterFeature.DATACENTERS;
    } else if (current.hasClosedOrRankedKeyspaces()) {
      return ClusterFeature.CLOSED_KEYSPACES;
    } else if (current.hasTransactions()) {
      return ClusterFeature.TRANSACTIONS;
    }
    return current.version() > 0 ? ClusterFeature.KEYSPACES : ClusterFeature.BASE;
  }

  @Override
  public boolean uses(ClusterFeature feature) {
    return switch (feature) {
      case DATACENTERS -> current.sites().hasRows();
      case DECLARATIONS -> !current.declarations().isEmpty();
      case SERIES_PARTITIONS -> current.declarations().hasPartitionedSeries();
      case TENANT_CERTIFICATES -> !current.bindings().isEmpty() || current.hasRateLimits();
      case RESULT_ARCHIVE -> current.hasRetentions();
      default -> false;
    };
  }

  @Override
  public void reset(WriteBatch batch) {
    // The new cluster has no other shard than this one.
    batch.deleteRange(ShardKeys.SHARD_MAP);
    var kept =
        current.declarations().of(KeyspaceDescriptor.DEFAULT.id()).stream()
            .map(Declaration::row)
            .toList();
    kept.forEach(row -> batch.put(row.key(), row.value()));
    use(kept.isEmpty() ? ShardMap.EMPTY : ShardMap.of(kept));
  }

  @Override
  public void load(Engine engine) {
    var rows = new ArrayList<ShardMapUpdate.Row>();
    try (var cursor = engine.scan(ShardKeys.SHARD_MAP, Order.ASCENDING)) {
      while (cursor.next()) {
        rows.add(new ShardMapUpdate.Row(cursor.key().detached(), cursor.value().detached()));
      }
    }
    use(rows.isEmpty() ? ShardMap.EMPTY : ShardMap.of(rows));
  }

  public ShardMap current() {
    return current;
  }

  @Override
  public @Nullable ErrorCode apply(
      Command.UpdateShardMap command, Principal by, long index, WriteBatch batch) {
    var update = command.update();
    var refused = current.refusal(update);
    if (refused != null) {
      return refused;
    }
    use(current.with(update));
    for (var row : update.rows()) {
      if (row.value().isEmpty()) {
        batch.delete(row.key());
      } else {
        batch.put(row.key(), row.value());
      }
    }
    var head = current.head();
    batch.put(head.key(), head.value());
    return null;
  }
}

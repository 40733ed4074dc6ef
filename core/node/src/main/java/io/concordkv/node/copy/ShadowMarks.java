package io.concordkv.node.copy;

import io.concordkv.base.wiring.Completion;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.ShardRole;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Marks each keyspace in the shard map while its clients use etcd. On the loop.
///
/// A journal has no record of a shadow's state. The mark reaches backups and standbys in the
/// catalog instead, and [DestinationDriver] closes the copies of marked keyspaces.
final class ShadowMarks {
  private final CopyContext context;

  /// The shards whose mark is being changed.
  private final TreeSet<Long> changing = new TreeSet<>();

  ShadowMarks(CopyContext context) {
    this.context = context;
  }

  /// Corrects the mark of a replica's keyspace, if the replica leads.
  void sweep(JournalKeeper replica) {
    if (corrected(context.map(), replica) != null && changing.add(replica.id())) {
      context.changeMap(
          draft -> {
            var keyspace = corrected(draft.map(), replica);
            if (keyspace != null) {
              draft.put(keyspace);
            }
          },
          Completion.of(_ -> changing.remove(replica.id()), _ -> changing.remove(replica.id())));
    }
  }

  /// The keyspace with the right mark, or null if nothing must change.
  private @Nullable KeyspaceDescriptor corrected(ShardMap map, JournalKeeper replica) {
    var shard = replica.leads() ? map.shard(replica.id()) : null;
    var keyspace = shard == null ? null : map.keyspace(shard.keyspace());
    return keyspace == null
            || keyspace.isShadow() == replica.isShadow()
            || keyspace.isHidden()
            || replica.journal().role() != ShardRole.PRIMARY
            || !context.copies().allowsCatalogChanges()
        ? null
        : keyspace.withShadow(replica.isShadow());
  }
}

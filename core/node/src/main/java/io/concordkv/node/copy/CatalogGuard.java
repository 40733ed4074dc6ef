package io.concordkv.node.copy;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.PortableKeyspace;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapDraft;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.shard.ShardStateMachine;

/// Checks the changes of the shard map that users ask for, while the cluster has a copy or a peer.
///
/// @param cluster the state of the default shard
public record CatalogGuard(ShardStateMachine cluster) {
  /// Returns the update to apply. Throws if it would disturb the copy.
  public ShardMapUpdate check(ShardMap map, ShardMapUpdate update) {
    var copies = cluster.copies();
    // A cluster without a peer refuses requests only while it is new and may not serve yet.
    var waiting = copies.pair().role() == PairRole.ALONE ? cluster.clusterRefusal() : null;
    if (!copies.isUsed() && waiting == null) {
      return update;
    }
    var draft = new ShardMapDraft(map);
    draft.add(update.rows());
    var next = draft.map();
    var changed =
        next.keyspaces().stream().filter(each -> !each.equals(map.keyspace(each.id()))).toList();
    if ((waiting != null || !copies.allowsCatalogChanges())
        && (changed.stream().anyMatch(KeyspaceDescriptor::closing)
            || next.nextShard() != map.nextShard()
            || !SourceCalls.keyspaces(map).equals(SourceCalls.keyspaces(next)))) {
      throw waiting != null
          ? waiting
          : CopyErrors.of(
              ErrorCode.NOT_PRIMARY, "change keyspaces in the cluster " + copies.pair().peer());
    }
    for (var keyspace : changed) {
      boolean created = map.keyspace(keyspace.id()) == null;
      boolean takesName =
          created
              && copies.keyspaces().values().stream()
                  .anyMatch(each -> each.name().equals(keyspace.name()));
      if (copies.destination().isRestoring() && (takesName || keyspace.isHidden())) {
        throw CopyErrors.of(
            ErrorCode.KEYSPACE_EXISTS,
            "a restore uses it. Wait, or end that with `concord backup restore --cancel`");
      } else if (created) {
        draft.put(
            next.shardsOf(keyspace.id()).stream()
                .map(each -> each.withCursorId(newCursorId(keyspace.id())))
                .toList());
      }
    }
    return draft.finish();
  }

  /// Primary and standby each number their own keyspaces. The generation keeps their numbers apart.
  int newCursorId(int keyspace) {
    return PortableKeyspace.newCursorId(cluster.copies().pair().generation(), keyspace);
  }
}

package io.concordkv.node.table;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.command.UpdateCopies;
import io.concordkv.node.intent.ResultArchive;
import io.concordkv.node.intent.TransactionKeys;
import io.concordkv.node.intent.WriteResults;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.PairState;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import java.util.Map;

/// Replaces the members in a stored state. Ends all alarms, which are about the old members, and
/// deletes the shard map and all transactions, since the other shards stay behind. The data of
/// clients, their revision and the applied position stay. Leases get their full time. `OmittedData`
/// names the losses.
public final class MembershipReset {
  private MembershipReset() {}

  /// Adds the position of a state without members, behind one log entry, to `batch`. Then
  /// [#refound] can give it members.
  ///
  /// @param users whether the state has users or roles
  public static WriteBatch begin(WriteBatch batch, boolean users) {
    var mark = new SnapshotMark(new LogPosition(1, 1), Configuration.of(List.of()));
    return batch
        .put(ShardKeys.APPLIED, ShardKeys.encode(mark, feature(users)))
        .mark(mark.last().index());
  }

  /// Adds the state of a closed copy of a shadow to `batch`, which [#refound] keeps.
  public static void closeShadowCopy(WriteBatch batch) {
    var shadow = new ShadowTable();
    var _ = shadow.apply(shadow.closeCopy(0), Principal.CLUSTER, 1, batch);
  }

  /// Writes to `engine`, not yet durably. Returns the start of the new members' log.
  ///
  /// @param leaseTimes the remaining seconds of leases that do not get their full time
  public static SnapshotMark refound(
      Clock clock, Engine engine, List<Member> founders, Map<Long, Long> leaseTimes) {
    var stored = ShardKeys.applied(engine);
    if (stored == null) {
      throw new ConcordException(
          ErrorCode.SNAPSHOT_BASE, "the snapshot has no state of a node: use another one");
    }
    var journal = new ShardJournal();
    journal.load(engine);
    var tables = ShardTables.offline(clock, _ -> true);
    tables.load(engine);
    if (journal.isLoading() || tables.shadow().mode() == ShadowMode.LOADING) {
      throw new ConcordException(
          ErrorCode.SNAPSHOT_BASE,
          "the snapshot was taken during a restore or a new copy: use another one");
    }
    var old = tables.members();
    var batch = new WriteBatch();
    for (var founder : founders) {
      if (old.get(founder.id()) != null || old.wasRemoved(founder.id())) {
        throw new ConcordException(
            ErrorCode.MEMBER_EXISTS,
            "the source cluster of the snapshot had a member with the same peer URLs and token as "
                + founder.peerUrls()
                + ": give the new cluster an --initial-cluster-token of its own, here and when its"
                + " members are started, so that both clusters have different ids");
      }
    }
    tables.reset(batch);
    // Nothing could end their intents, which would block the keys for ever.
    TransactionKeys.OF_COMMITS.forEach(batch::deleteRange);
    founders.forEach(founder -> tables.members().put(founder, batch));
    // The snapshot may be that of a primary whose standby has taken over since.
    var restored = List.of(ClusterCopies.row(PairState.RESTORED));
    tables.copies().apply(new UpdateCopies(UpdateCopies.ANY_VERSION, restored), batch);
    leaseTimes.forEach((lease, seconds) -> tables.leaseTimes().put(lease, seconds, batch));
    var voters = Configuration.of(founders.stream().map(Member::id).toList());
    var mark = new SnapshotMark(stored.last(), voters);
    var applied = ShardKeys.encode(mark, tables.feature().max(feature(engine)));
    engine.write(batch.put(ShardKeys.APPLIED, applied).mark(mark.last().index()));
    return mark;
  }

  private static ClusterFeature feature(Engine engine) {
    try (var view = engine.view();
        var results = view.scan(WriteResults.ROWS, Order.ASCENDING)) {
      if (view.get(ResultArchive.KEY) != null) {
        return ClusterFeature.RESULT_ARCHIVE;
      } else if (results.next()) {
        return ClusterFeature.KEYED_WRITES;
      }
    }
    return feature(ShardKeys.hasUsers(engine));
  }

  private static ClusterFeature feature(boolean users) {
    return users ? ClusterFeature.USERS : ClusterFeature.BASE;
  }
}

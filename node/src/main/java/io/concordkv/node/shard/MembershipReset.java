package io.concordkv.node.shard;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.intent.TransactionKeys;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Replaces the members in a stored state. Ends all alarms, which are about the old members, and
/// deletes the shard map and all transactions, since the other shards stay behind. The data of
/// clients, their revision and the applied position stay. Leases get their full time. [OmittedData]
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
        .put(
            ShardKeys.APPLIED,
            ShardKeys.encode(mark, ShardKeys.featureLevel(users, false, false, false)))
        .mark(mark.last().index());
  }

  /// Writes to `engine`, not yet durably. Returns the start of the new members' log.
  public static SnapshotMark refound(Engine engine, List<Member> founders) {
    return refound(engine, founders, new TreeMap<>());
  }

  /// As [#refound(Engine, List)], but these leases get the given remaining seconds.
  public static SnapshotMark refound(
      Engine engine, List<Member> founders, Map<Long, Long> leaseTimes) {
    var stored = ShardStateMachine.stored(engine);
    if (stored == null) {
      throw new ConcordException(
          ErrorCode.SNAPSHOT_BASE, "the snapshot has no state of a node: use another one");
    }
    var old = new MemberTable();
    old.load(engine);
    var batch = new WriteBatch();
    for (var founder : founders) {
      if (old.get(founder.id()) != null || old.wasRemoved(founder.id())) {
        throw new ConcordException(
            ErrorCode.MEMBER_EXISTS,
            "the cluster that the snapshot is of had a member with the same peer URLs and token as"
                + " %s: give the new cluster an --initial-cluster-token of its own, here and when its"
                    .formatted(founder.peerUrls())
                + " members are started, so that both clusters have different ids");
      }
    }
    old.all().forEach(member -> batch.delete(ShardKeys.member(member.id())));
    old.needed().forEach(id -> batch.delete(ShardKeys.removed(id)));
    old.released().forEach(id -> batch.delete(ShardKeys.removed(id)));
    batch.deleteRange(ShardKeys.ALL_ALARMS).delete(ShardKeys.DOWNGRADE);
    // The new cluster has no other shard than this one.
    batch.deleteRange(ShardKeys.SHARD_MAP);
    // Nothing could end their intents, which would block the keys for ever.
    batch.deleteRange(TransactionKeys.ALL);
    founders.forEach(
        founder -> batch.put(ShardKeys.member(founder.id()), ShardKeys.encode(founder)));
    var voters = Configuration.of(founders.stream().map(Member::id).toList());
    var mark = new SnapshotMark(stored.last(), voters);
    int level =
        ShardKeys.featureLevel(ShardKeys.hasUsers(engine), false, !leaseTimes.isEmpty(), false);
    Bytes applied = ShardKeys.encode(mark, level);
    batch.deleteRange(ShardKeys.ALL_LEASE_TIMES);
    leaseTimes.forEach((lease, seconds) -> LeaseTimes.put(lease, seconds, batch));
    engine.write(batch.put(ShardKeys.APPLIED, applied).mark(mark.last().index()));
    return mark;
  }
}

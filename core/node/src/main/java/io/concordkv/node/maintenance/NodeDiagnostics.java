package io.concordkv.node.maintenance;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.api.NodeStatus;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.requests.ResponseHeaders;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.replica.Replica;
import java.util.List;

/// Status and checksums for operators. On the loop.
public final class NodeDiagnostics {
  /// The size in use of a store without keys: its members and its position.
  private static final long LEAST_BYTES = 4096;

  private final StateScans scans;
  private final ShardStateMachine shard;
  private final Replica replica;
  private final StorageQuota quota;
  private final ResponseHeaders headers;

  public NodeDiagnostics(
      StateScans scans,
      ShardStateMachine shard,
      Replica replica,
      StorageQuota quota,
      ResponseHeaders headers) {
    this.scans = scans;
    this.shard = shard;
    this.replica = replica;
    this.quota = quota;
    this.headers = headers;
  }

  /// @param damages descriptions of damaged data
  public NodeStatus status(KnownLeader leadership, MemberType memberType, List<String> damages) {
    var raft = replica.status();
    var sizes = shard.engine().sizes();
    long stored = sizes.disk() + sizes.memory();
    long readable = quota.readableBytes();
    // Files are compressed, and tools divide by the size in use.
    long inUse =
        readable < 0
            ? sizes.live() + sizes.memory()
            : Math.min(stored, Math.max(readable, LEAST_BYTES));
    // Dashboards compare the size with the quota.
    boolean limited = quota.quotaBytes() > 0;
    return new NodeStatus(
        limited ? quota.usedBytes() : stored,
        limited ? quota.usedBytes() : inUse,
        shard.notices().alarms(),
        shard.notices().downgradeTarget(),
        leadership.leader(),
        raft.hardState().committed(),
        shard.applied().last().index(),
        leadership.term(),
        memberType,
        leadership.leader() == 0 ? List.of(ErrorCode.NO_LEADER.message()) : List.of(),
        damages,
        shard.store().reloading()
            || (shard.journal().role() == ShardRole.STANDBY
                && shard.copies().destination().isRestoring()),
        List.of());
  }

  /// The checksum of all stored data.
  public void hash(Reply<Answer<Integer>> reply) {
    var header = headers.latest();
    var view = shard.engine().view();
    scans.run(
        () -> StateHash.of(view), hash -> reply.done(new Answer<>(header, hash)), reply::failed);
  }

  /// The checksum of the keyspace up to `revision`, or up to the latest one if that is 0.
  public void hashKeyspace(long revision, Reply<Answer<KeyspaceHash>> reply) {
    if (!shard.purges().hashes().await(revision, () -> answerHash(revision, reply))) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    }
  }

  private void answerHash(long revision, Reply<Answer<KeyspaceHash>> reply) {
    var kept = shard.purges().hashes().find(revision);
    if (kept != null) {
      headers.answer(reply, kept);
      return;
    }
    try {
      scans.run(shard.store().hash(revision), hash -> headers.answer(reply, hash), reply::failed);
    } catch (ConcordException refused) {
      reply.failed(refused);
    }
  }
}

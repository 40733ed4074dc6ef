package io.concordkv.node.sharded;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Scheduler;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.KeyspaceRights;
import io.concordkv.node.auth.OperationRules;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.node.transaction.LockKeysRequest;
import io.concordkv.node.transaction.OpenTransaction;
import io.concordkv.node.transaction.Transactions;
import io.concordkv.txn.TransactionRank;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Prepares commits and locks for sharded keyspaces. Their shards have no users, so the node of the
/// call checks the permissions. It also creates the copies of leases.
public final class ShardedTransactions implements Transactions {
  private final Scheduler loop;
  private final ShardStateMachine cluster;
  private final Transactions inner;
  private final ShardedLeases leases;

  /// @param cluster the state of the default shard
  public ShardedTransactions(
      Scheduler loop, ShardStateMachine cluster, ShardedLeases leases, Transactions inner) {
    this.leases = leases;
    this.loop = loop;
    this.cluster = cluster;
    this.inner = inner;
  }

  @Override
  public void commit(CommitRequest request, Reply<CommitOutcome> reply) {
    loop.post(() -> {
      var refusal = refusal(request.parts());
      // An earlier request may have committed.
      Consumer<ConcordException> failed =
          why -> reply.failed(request.resent() ? new ConcordException(ErrorCode.TIMEOUT) : why);
      var standby = cluster.clusterRefusal();
      if (standby != null) {
        reply.failed(standby);
      } else if (refusal == null) {
        leases.prepare(request.parts(), () -> inner.commit(request, reply), failed);
      } else {
        failed.accept(new ConcordException(refusal));
      }
    });
  }

  @Override
  public void lock(LockKeysRequest request, Reply<TransactionRank> reply) {
    loop.post(() -> {
      var refusal = refusal(request.parts());
      var standby = cluster.clusterRefusal();
      if (standby != null) {
        reply.failed(standby);
      } else if (refusal == null) {
        inner.lock(request, reply);
      } else {
        reply.failed(new ConcordException(refusal));
      }
    });
  }

  private @Nullable ErrorCode refusal(List<CommitRequest.Part> parts) {
    if (!cluster.auth().enabled()) {
      return null;
    }
    for (var part : parts) {
      var keyspace = cluster.shardMap().keyspace(part.keyspace());
      var refusal =
          keyspace != null && keyspace.isSharded()
              ? refusal(part, new KeyspaceRights(cluster.auth(), keyspace.name()))
              : null;
      if (refusal != null) {
        return refusal;
      }
    }
    return null;
  }

  private static @Nullable ErrorCode refusal(CommitRequest.Part part, KeyspaceRights rights) {
    var reads =
        part.reads().stream()
            .<Operation>map(read -> new Operation.Range(RangeQuery.of(read.span())))
            .toList();
    return new OperationRules(rights, _ -> List.of())
        .refusal(part.user(), new Operation.GuardedCommit(part.compares(), part.writes(), reads));
  }

  @Override
  public void release(TransactionRank rank) {
    inner.release(rank);
  }

  @Override
  public void list(Reply<List<OpenTransaction>> reply) {
    inner.list(reply);
  }

  @Override
  public void observeBlocked(Consumer<String> observer) {
    inner.observeBlocked(observer);
  }
}

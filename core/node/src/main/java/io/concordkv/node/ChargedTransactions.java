package io.concordkv.node;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.store.RequestFootprint;
import io.concordkv.node.admission.CallCost;
import io.concordkv.node.admission.FairAdmission;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.requests.RequestDispatcher;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.node.transaction.LockKeysRequest;
import io.concordkv.node.transaction.OpenTransaction;
import io.concordkv.node.transaction.Transactions;
import io.concordkv.txn.TransactionRank;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Counts a commit or a request for locks as one call in each of its keyspaces, on the node that
/// has received it. Renewals and releases of locks name no keyspace, so they are free.
record ChargedTransactions(
    RequestDispatcher dispatcher,
    FairAdmission admission,
    Supplier<ShardMap> map,
    Transactions inner)
    implements Transactions {
  @Override
  public void commit(CommitRequest request, Reply<CommitOutcome> reply) {
    Consumer<Reply<CommitOutcome>> commit =
        admitted ->
            inner.commit(request.within(timeoutMillis(request.timeoutMillis(), reply)), admitted);
    dispatcher.start(
        request.resent() ? ofResent(reply) : reply,
        caller -> charge(request.parts(), caller, commit));
  }

  /// An earlier request may have committed, so no error may promise that nothing has changed.
  private static Reply<CommitOutcome> ofResent(Reply<CommitOutcome> reply) {
    return new RequestStep<>(
        reply,
        reply::done,
        why ->
            reply.failed(
                switch (why.code()) {
                  case TOO_MANY_REQUESTS, CANCELED -> new ConcordException(ErrorCode.TIMEOUT);
                  default -> why;
                }));
  }

  @Override
  public void lock(LockKeysRequest request, Reply<TransactionRank> reply) {
    Consumer<Reply<TransactionRank>> lock =
        admitted ->
            inner.lock(
                new LockKeysRequest(
                    request.parts(),
                    request.priority(),
                    request.rank(),
                    timeoutMillis(request.timeoutMillis(), reply)),
                admitted);
    dispatcher.start(reply, caller -> charge(request.parts(), caller, lock));
  }

  /// Also after a wait, the request must end early enough for its client to get the response.
  private static long timeoutMillis(long requested, Reply<?> reply) {
    return Math.min(requested, Math.max(0, reply.caller().remainingNanos() / 1_000_000 * 4 / 5));
  }

  private <T> void charge(List<CommitRequest.Part> parts, Reply<T> reply, Consumer<Reply<T>> next) {
    // `inner` rejects too many parts, which would also make this recursion deep.
    if (parts.isEmpty() || parts.size() > MAX_SHARDS) {
      next.accept(reply);
      return;
    }
    var part = parts.getFirst();
    var writes = new Operation.GuardedCommit(List.of(), part.writes(), List.of());
    admission.charge(
        map.get().keyspace(part.keyspace()),
        part.writes().isEmpty() ? CallCost.GET : CallCost.ofWrite(writes, RequestFootprint.NONE, 0),
        reply,
        admitted -> charge(parts.subList(1, parts.size()), admitted, next));
  }

  @Override
  public void release(TransactionRank rank) {
    // It must not overtake an earlier request for locks on the way to the loop.
    dispatcher.run(() -> inner.release(rank));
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

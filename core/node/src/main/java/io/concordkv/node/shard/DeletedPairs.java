package io.concordkv.node.shard;

import io.concordkv.base.ConcordException;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.RangeRead;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.command.RequestId;
import org.jspecify.annotations.Nullable;

/// The pairs that a long deletion returns. They are frozen before the deletion, and a worker reads
/// them after it. So later changes do not wait for these reads.
final class DeletedPairs {
  private final RangeRead reading;

  private DeletedPairs(RangeRead reading) {
    this.reading = reading;
  }

  /// Returns null if `change` is not a long deletion with its pairs.
  static @Nullable DeletedPairs of(Mutation change, MvccStore store) {
    return change instanceof Operation.DeleteRange delete
            && delete.previous()
            && store.isLong(delete)
        ? new DeletedPairs(store.range(RangeQuery.of(delete.span())))
        : null;
  }

  /// Responds to `request`, whose deletion had the `outcome`, with the pairs.
  void answer(Env env, RequestId request, Outcome outcome, ShardListener listener) {
    listener.executed(request);
    StateReads.run(
        env,
        Lane.SCAN,
        () -> read(outcome),
        complete -> listener.applied(request, complete),
        damage -> {
          // The deletion stands.
          listener.applied(request, new Outcome.Unanswered());
          listener.damaged(damage);
        });
  }

  private Outcome read(Outcome outcome) {
    if (!(outcome instanceof Outcome.Done(Result.Deleted(var revision, var keys, _)))) {
      reading.close();
      return outcome;
    }
    try {
      return new Outcome.Done(new Result.Deleted(revision, keys, reading.run().pairs()));
    } catch (ConcordException tooLarge) {
      return new Outcome.Unanswered();
    }
  }
}

package io.concordkv.client.kv;

import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Runs a block until its commit meets no conflict. Programs use
/// [io.concordkv.client.ConcordClient#transact].
public final class TransactionLoop {
  /// Maximum number of runs.
  public static final int MAX_RUNS = 100;

  private final Function<TxnRequest, TxnResponse> calls;

  /// @param calls sends a transaction, and repeats it only if that is safe
  public TransactionLoop(Function<TxnRequest, TxnResponse> calls) {
    this.calls = calls;
  }

  /// Returns the result of the run that was committed.
  ///
  /// @param conflict creates the exception after [#MAX_RUNS] conflicts
  public <T extends @Nullable Object> T run(
      IsolationLevel level,
      Function<OptimisticTransaction, T> block,
      Function<String, RuntimeException> conflict) {
    var transaction = new OptimisticTransaction(calls, level);
    for (int run = 1; run <= MAX_RUNS; run++) {
      var next = new OptimisticTransaction(calls, level);
      try {
        var result = block.apply(transaction);
        if (transaction.commit(next)) {
          return result;
        }
      } catch (RuntimeException failure) {
        if (!transaction.outdated()) {
          throw failure;
        }
      }
      if (ConflictPause.after(run)) {
        // The values of the last commit are old by now.
        next = new OptimisticTransaction(calls, level);
      }
      transaction = next;
    }
    throw conflict.apply(
        "other clients changed the keys of the transaction in each of "
            + MAX_RUNS
            + " runs, so nothing was written: use fewer contended keys, or a lock");
  }
}

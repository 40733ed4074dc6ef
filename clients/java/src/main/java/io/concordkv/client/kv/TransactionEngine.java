package io.concordkv.client.kv;

import io.concordkv.client.kv.TransactionBackend.Spanning;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The loop of one transaction: it runs a block until its commit meets no conflict. Each
/// [TransactionRun] buffers the writes of the block, and sends its requests through a
/// [TransactionBackend]. This class is internal.
///
/// @param route null: each run spans, and the block's names of keyspaces are sent as they are
/// @param conflict creates the exception after [TransactionLoop#MAX_RUNS] conflicts
public record TransactionEngine(
    IsolationLevel level,
    TransactionLoop.@Nullable Route route,
    TransactionTurn turn,
    Function<String, RuntimeException> conflict) {

  /// Runs a block with the facade [OptimisticTransaction].
  public static <T extends @Nullable Object> Function<TransactionRun, T> optimistic(
      Function<OptimisticTransaction, T> block) {
    return run -> block.apply(new OptimisticTransaction(run, ""));
  }

  /// The name of the client's keyspace, as [TransactionLoop.Route#keyspace]; null without a route.
  @Nullable String keyspace() {
    return route == null ? null : route.keyspace();
  }

  boolean isKeyed() {
    return route != null && route.isKeyed();
  }

  long grant(String keyspace, long ttlSeconds) {
    return Objects.requireNonNull(route).grant(keyspace, ttlSeconds);
  }

  void checkDeadline() {
    if (route != null) {
      route.checkDeadline();
    }
  }

  /// Returns the result of the run that was committed.
  ///
  /// @param spanning null: the block must stay in one shard
  /// @param spans whether the first run starts with `spanning`
  public <T extends @Nullable Object> T run(
      @Nullable Spanning spanning, boolean spans, Function<TransactionRun, T> block) {
    var backend =
        spans || route == null
            ? Objects.requireNonNull(spanning)
            : new ShardBackend(route, level, turn, spanning != null);
    var current = new TransactionRun(this, backend, spanning);
    var reason = "";
    boolean waited = false;
    for (int run = 1; run <= TransactionLoop.MAX_RUNS; run++) {
      try {
        current.begin(waited);
        var result = block.apply(current);
        if (current.commit()) {
          return result;
        }
      } catch (RuntimeException failure) {
        if (!current.isConflict(failure)) {
          throw failure;
        }
        reason = ". The last reason: " + failure.getMessage();
      } finally {
        turn.wrote(current::written);
      }
      var contended = current.contended();
      current = current.next();
      waited = turn.beforeRerun(run, contended);
    }
    throw conflict.apply(
        "other clients changed the keys of the transaction in each of "
            + TransactionLoop.MAX_RUNS
            + " runs, so nothing was written: use fewer contended keys, or a lock"
            + reason);
  }
}

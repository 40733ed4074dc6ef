package io.concordkv.node.shard;

import io.concordkv.base.Check;
import io.concordkv.mvcc.store.LoadedValues;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.intent.KeptRecords;
import io.concordkv.node.intent.StepPlan;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.txn.StepResult;
import java.util.List;
import java.util.function.Consumer;

/// Applies the steps of transactions across shards.
record StepHandler(
    CommandApplier.Target shard, BatchStore store, JournalWriter journal, ShardListener listener)
    implements BatchHandler<ApplyBatch.Step> {

  @Override
  public void prepare(ApplyBatch.Step batch, Consumer<Prepared> ready) {
    if (!roleAllows(batch.command()) || shard.transactions().isOutOfOrder(batch.envelope())) {
      Runnable refuse = () -> listener.applied(batch.envelope().request(), new StepResult.Moved());
      ready.accept(_ -> Result.of(AppliedChanges.NONE, false, refuse));
      return;
    }
    store.loadResults(StoredTransactions.resultIds(batch.command()), () -> load(batch, ready));
  }

  private void load(ApplyBatch.Step batch, Consumer<Prepared> ready) {
    var plan = shard.transactions().plan(batch.envelope());
    store.load(
        plan.reads(),
        List.of(),
        Long.MAX_VALUE,
        loaded -> ready.accept(rows -> apply(batch, plan, loaded, rows)));
  }

  /// A draining shard only finishes transactions. A standby only deletes old idempotency keys.
  private boolean roleAllows(Command.TransactionStep step) {
    var role = shard.journal().role();
    boolean drains = role == ShardRole.DRAINING;
    return role == ShardRole.PRIMARY
        || switch (step) {
          case Command.Prepare _ -> false;
          case Command.Decide decide -> drains && KeptRecords.isKept(decide.participants());
          case Command.Resolve _ -> drains;
          case Command.Forget(var ids, _) ->
              drains || (ids.isEmpty() && !shard.journal().isLoading());
        };
  }

  private Result apply(ApplyBatch.Step batch, StepPlan plan, LoadedValues loaded, WriteBatch rows) {
    var step = shard.transactions().apply(plan, batch.end().index(), loaded, rows);
    var changes = AppliedChanges.of(step);
    Check.that(!changes.anyRejected(), "a checked part of a transaction is applied");
    journal.record(batch, step, rows);
    store.addObserverRows(changes, rows);
    return Result.of(
        changes,
        true,
        () -> {
          // Waiting requests come before the next transaction, which they would otherwise wait for.
          shard.transactions().tellReleases();
          listener.applied(batch.envelope().request(), step.result());
        });
  }
}

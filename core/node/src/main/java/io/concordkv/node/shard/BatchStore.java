package io.concordkv.node.shard;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.store.LoadedValues;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.mvcc.store.MvccStore.Prepared;
import io.concordkv.node.command.WriteId;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.table.ApplyObserver;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/// Loads stored data and applies mutations for the [BatchHandler]s.
final class BatchStore {
  private final Env env;
  private final CommandApplier.Target target;
  private final MvccStore store;
  private final ShardJournal journal;
  private final List<ApplyObserver> observers;
  private final Consumer<CorruptionError> damaged;
  private final BooleanSupplier closed;

  /// @param damaged runs in place of a continuation if a read meets damaged data
  BatchStore(
      Env env,
      CommandApplier.Target target,
      List<ApplyObserver> observers,
      Consumer<CorruptionError> damaged,
      BooleanSupplier closed) {
    this.target = target;
    this.closed = closed;
    this.env = env;
    this.observers = observers;
    this.damaged = damaged;
    store = target.store();
    journal = target.journal();
  }

  /// Runs `read` on a worker, and `then` on the loop.
  <T> void read(Lane lane, Supplier<T> read, Consumer<T> then) {
    StateReads.run(env, lane, read, then, damaged);
  }

  /// Runs `then` when the results with these ids are in memory, if they exist.
  void loadResults(Iterable<WriteId> ids, Runnable then) {
    var load = target.transactions().results().prefetch(ids, target.engine());
    if (load == null) {
      then.run();
      return;
    }
    read(
        Lane.APPLY,
        load,
        loaded -> {
          if (!closed.getAsBoolean()) {
            loaded.run();
            then.run();
          }
        });
  }

  /// Passes the stored values that `mutations` need to `then`: at once if they are in memory.
  ///
  /// @param given as in [MvccStore#prepare(List, List, long)], like `pastBytes`
  void load(
      List<Mutation> mutations, List<Long> given, long pastBytes, Consumer<LoadedValues> then) {
    if (journal.isLoading()) {
      then.accept(LoadedValues.NOTHING);
      return;
    }
    switch (store.prepare(mutations, given, pastBytes)) {
      case Prepared.Ready(var loaded) -> then.accept(loaded);
      case Prepared.ToLoad(var load) -> read(Lane.APPLY, load, then);
    }
  }

  /// Applies nothing while the shard has only a part of a base.
  AppliedChanges apply(
      List<Mutation> mutations, List<Long> given, LoadedValues loaded, WriteBatch rows) {
    if (journal.isLoading()) {
      return AppliedChanges.NONE;
    }
    var reached = new ArrayList<Long>();
    LongConsumer note = journal.position() > 0 ? reached::add : _ -> {};
    note.accept(store.revision());
    var result = store.apply(mutations, given, loaded, rows, note);
    return new AppliedChanges(mutations, result.outcomes(), result.revisions(), reached);
  }

  /// Lets each [ApplyObserver] add its rows for `changes`.
  void addObserverRows(AppliedChanges changes, WriteBatch rows) {
    observers.forEach(observer -> observer.addRows(changes.mutations(), changes.outcomes(), rows));
  }
}

package io.concordkv.cli.dump;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileException;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.store.ChangeOnly;
import io.concordkv.mvcc.store.LoadedValues;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.mvcc.store.MvccStore.Prepared;
import io.concordkv.node.auth.OperationRules;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.ResultExpiry;
import io.concordkv.node.command.WriteId;
import io.concordkv.node.command.WriteKey;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.node.table.ShardTables;
import io.concordkv.raft.LogPosition;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.txn.StepResult;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The stored state of a shard, to which changes can be applied. The files stay unchanged.
final class StoredState implements AutoCloseable {
  /// Attempts to open the state while the running node removes files.
  private static final int TRIES = 5;

  private final OfflineEnv env;
  private final Engine engine;
  private final ShardTables tables;
  private final OperationRules rules;
  private @Nullable MvccStore store;
  private @Nullable StoredTransactions transactions;

  private StoredState(OfflineEnv env, Engine engine) {
    this.env = env;
    this.engine = engine;
    tables = ShardTables.offline(env.clock(), lease -> keyspace().lease(lease) != null);
    tables.load(engine);
    rules = new OperationRules(tables.auth(), lease -> keyspace().leaseKeys(lease));
  }

  /// Opens the directory `state` of a data directory.
  static StoredState open(Path directory) {
    for (int tried = 1; ; tried++) {
      var env = OfflineEnv.over(directory);
      try {
        return new StoredState(env, LsmEngine.open(env, "state", LsmOptions.DEFAULT));
      } catch (CorruptionError | FileException failure) {
        env.close();
        if (tried == TRIES) {
          throw failure;
        }
      } catch (RuntimeException | Error failure) {
        env.close();
        throw failure;
      }
    }
  }

  /// Returns the state before the first entry.
  static StoredState empty(Path directory) {
    var env = OfflineEnv.over(directory);
    return new StoredState(env, LsmEngine.open(env, "replayed", LsmOptions.DEFAULT));
  }

  /// The last applied log entry, or 0.
  long applied() {
    return engine.mark();
  }

  /// Applies a change of keys or users as the next one.
  ///
  /// @return the revision that it made, or 0, and the error if it was rejected
  Applied apply(CommandEnvelope envelope, long index) {
    var keyspace = keyspace();
    return switch (envelope.command()) {
      case Command.Change(var change) -> {
        var refused = rules.enabled() ? rules.refusal(envelope.by(), change) : null;
        var key = envelope.key();
        if (refused == null && key != null) {
          loadResults(List.of(key.id()), keyspace);
          refused = transactions(keyspace).results().refusal(key);
        }
        if (refused == null) {
          refused = transactions(keyspace).refusal(change);
        }
        yield refused == null ? apply(change, key, index, keyspace) : new Applied(0, refused);
      }
      case Command.Auth _ -> {
        var batch = new WriteBatch();
        var refused = tables.apply(envelope, 0, batch);
        engine.write(batch);
        env.settle();
        yield new Applied(0, refused);
      }
      case Command.TransactionStep step -> {
        loadResults(StoredTransactions.resultIds(step), keyspace);
        yield applyStep(envelope, index, keyspace);
      }
      case ResultExpiry expiry -> {
        var batch = new WriteBatch();
        transactions(keyspace).results().expire(expiry, 0, batch);
        engine.write(batch);
        env.settle();
        yield new Applied(0, null);
      }
      case Command.Maintenance _, Command.Membership _, Command.TableChange _ ->
          new Applied(0, null);
    };
  }

  private void loadResults(List<WriteId> ids, MvccStore keyspace) {
    var load = transactions(keyspace).results().prefetch(ids, engine);
    if (load != null) {
      load.get().run();
    }
  }

  private Applied applyStep(CommandEnvelope envelope, long index, MvccStore keyspace) {
    var plan = transactions(keyspace).plan(envelope);
    var loaded = load(plan.reads(), keyspace);
    var batch = new WriteBatch();
    var step = transactions(keyspace).apply(plan, index, loaded, batch);
    engine.write(batch);
    env.settle();
    var revisions = step.changes().revisions();
    return new Applied(
        revisions.isEmpty() ? 0 : revisions.getFirst().number(),
        step.result() instanceof StepResult.Refused(var code) ? code : null);
  }

  private StoredTransactions transactions(MvccStore keyspace) {
    if (transactions == null) {
      // No read waits in an offline state, so it needs no barriers.
      transactions =
          new StoredTransactions(
              keyspace,
              _ -> null,
              rules,
              () -> LogPosition.START,
              tables.split()::pausesStep,
              (_, _, _) -> {});
      transactions.load(engine.view()).get().run();
    }
    return transactions;
  }

  private static LoadedValues load(List<Mutation> changes, MvccStore keyspace) {
    return switch (keyspace.prepare(changes)) {
      case Prepared.Ready(var ready) -> ready;
      case Prepared.ToLoad(var load) -> load.get();
    };
  }

  private Applied apply(Mutation change, @Nullable WriteKey key, long index, MvccStore keyspace) {
    var changes = List.of(ChangeOnly.of(change));
    var loaded = load(changes, keyspace);
    var batch = new WriteBatch();
    var result = keyspace.apply(changes, loaded, batch);
    if (key != null && result.outcomes().getFirst() instanceof Outcome.Done(var done)) {
      transactions(keyspace).results().add(key, done, index, batch);
    }
    engine.write(batch);
    env.settle();
    var revisions = result.revisions();
    return new Applied(
        revisions.isEmpty() ? 0 : revisions.getFirst().number(),
        result.outcomes().getFirst() instanceof Outcome.Rejected(var code) ? code : null);
  }

  /// @param revision 0 if the change made no revision
  record Applied(long revision, @Nullable ErrorCode rejected) {}

  long revision() {
    return keyspace().revision();
  }

  /// Returns the retained events by revision, starting at `from`.
  SortedMap<Long, List<Event>> history(long from) {
    var found = new TreeMap<Long, List<Event>>();
    long next = Math.max(from, firstKnown());
    while (next <= revision()) {
      var piece = keyspace().history(next, 1000, _ -> true, false).get();
      piece.revisions().forEach(each -> found.put(each.number(), each.events()));
      next = piece.through() + 1;
    }
    return found;
  }

  /// The first revision with complete history.
  long firstKnown() {
    return Math.max(1, keyspace().compactRevision());
  }

  /// Visits all pairs in order.
  void pairs(BiConsumer<Bytes, Bytes> consumer) {
    try (var cursor = engine.scan(KeyRange.ALL, Order.ASCENDING)) {
      while (cursor.next()) {
        consumer.accept(cursor.key(), cursor.value());
      }
    }
  }

  private MvccStore keyspace() {
    if (store == null) {
      store = MvccStore.open(engine, MvccOptions.DEFAULT);
    }
    return store;
  }

  @Override
  public void close() {
    engine.close();
    env.close();
  }
}

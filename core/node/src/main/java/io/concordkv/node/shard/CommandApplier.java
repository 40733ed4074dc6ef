package io.concordkv.node.shard;

import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.lease.Lessor;
import io.concordkv.mvcc.store.ChangeOnly;
import io.concordkv.mvcc.store.KeyspaceImport.RowRelations;
import io.concordkv.mvcc.store.LoadedValues;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.mvcc.store.MvccStore.Prepared;
import io.concordkv.mvcc.store.PurgeRows;
import io.concordkv.node.auth.OperationRules;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.table.ApplyObserver;
import io.concordkv.node.table.LeaseTimes;
import io.concordkv.node.table.ShardKeys;
import io.concordkv.node.table.ShardTables;
import io.concordkv.raft.Entry;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.storage.engine.lsm.LsmFootprint;
import io.concordkv.txn.StepResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Applies committed entries to the keyspace and the tables of a shard, and keeps the applied
/// position and the flush points. On the loop.
///
/// 1. [ApplyBatch] groups consecutive entries.
/// 2. A worker loads rows that the changes need and that are not in memory.
/// 3. The engine writes the changes, the rows of each [ApplyObserver] and the applied position in
///    one [WriteBatch].
/// 4. If the [FlushSchedule] says so, the memtable is rotated.
/// 5. Observers and waiting requests receive the results.
/// 6. The next batch waits if the engine throttles writes, or the node lacks memory.
///
/// Invariants:
/// - After any crash, the state is that of an exact log position.
/// - Results are published only after the engine has the change.
/// - Application reads no clock and no random numbers, so all replicas reach the same state.
/// - Flush points depend neither on the size of batches nor on the speed of the engine, so all
///   replicas have the same files.
final class CommandApplier {
  /// The state that entries change.
  record Target(
      LsmEngine engine,
      MvccStore store,
      ShardTables tables,
      StoredTransactions transactions,
      OperationRules rules,
      Lessor lessor,
      ShardJournal journal,
      CopyEvents copies) {}

  /// The reactions of a shard to the commands for a copy.
  interface CopyEvents {
    /// Reads the memory from a complete base. Then one of the arguments runs.
    void reload(Runnable done, Consumer<CorruptionError> damaged);

    /// The shard has got the role of a primary, or its revision has jumped.
    void opened();

    /// The store has further revisions, which were not published.
    void versionsLoaded();

    /// The engine has other users.
    void usersReplaced();
  }

  private static final MvccStore.Applied NO_CHANGES = new MvccStore.Applied(List.of(), List.of());

  private final Env env;
  private final LsmEngine engine;
  private final MvccStore store;
  private final ShardTables tables;
  private final StoredTransactions transactions;
  private final OperationRules rules;
  private final Lessor lessor;
  private final ShardJournal journal;
  private final JournalApplier journaling;
  private final ShadowApplier shadowing;
  private final CopyEvents copies;
  private final List<ApplyObserver> observers;
  private final FlushSchedule flushSchedule;
  private final ShardListener listener;
  private final ApplyPace pace;
  private final ApplyMeasures measures;
  private final PurgeSearch purges;
  private SnapshotMark applied;
  private FlushPoints flushPoints;

  /// The index of the last entry for which a flush point was requested.
  private long wantedFlushPoint;

  // The entries being applied, and the index of the next one to start.
  private List<Entry> entries = List.of();
  private Runnable whenApplied = () -> {};
  private int place;
  private boolean applying;
  private boolean busy;
  private boolean goingOn;
  private boolean closed;

  /// @param applied the position of `target`, which is durable
  CommandApplier(
      Env env,
      Target target,
      SnapshotMark applied,
      FlushSchedule flushSchedule,
      List<ApplyObserver> observers,
      ShardListener listener) {
    this.env = env;
    this.applied = applied;
    this.flushSchedule = flushSchedule;
    this.observers = List.copyOf(observers);
    this.listener = listener;
    engine = target.engine;
    store = target.store;
    tables = target.tables;
    transactions = target.transactions;
    rules = target.rules;
    lessor = target.lessor;
    journal = target.journal;
    copies = target.copies;
    journaling = new JournalApplier(target);
    shadowing = new ShadowApplier(target, journaling);
    pace = new ApplyPace(env.loop(), engine, flushSchedule, this::proceed);
    measures = new ApplyMeasures(env);
    var files = new LsmFootprint(engine);
    purges = new PurgeSearch(env, store, () -> files.tableBytes() + files.valueFileBytes());
    flushPoints = new FlushPoints(applied);
  }

  ApplyPace pace() {
    return pace;
  }

  PurgeSearch purges() {
    return purges;
  }

  boolean wantsFlushPoint() {
    return wantedFlushPoint > flushPoints.last().last().index();
  }

  void flushAlone() {
    engine.flush();
    addFlushPoint();
  }

  SnapshotMark applied() {
    return applied;
  }

  @Nullable SnapshotMark durable() {
    return engine.isDeterministic() ? flushPoints.at(engine.durableMark()) : null;
  }

  void flush() {
    wantedFlushPoint = flushSchedule.isEmpty() ? wantedFlushPoint : applied.last().index();
  }

  void apply(List<Entry> committed, SnapshotMark after, Runnable done) {
    Check.that(!applying, "one batch is applied after the other");
    applying = true;
    entries = committed;
    place = 0;
    whenApplied = done;
    resume();
  }

  /// Ends the application before a batch that needs damaged data.
  private void interrupt(CorruptionError damage) {
    if (!closed) {
      listener.damaged(damage);
      place = entries.size();
      busy = false;
      resume();
    }
  }

  /// Applies one batch after another. Most finish at once, hence a loop instead of recursion.
  private void resume() {
    if (goingOn) {
      return;
    }
    goingOn = true;
    while (!busy && place < entries.size()) {
      busy = true;
      if (pace.holds(entries.subList(place, entries.size()))) {
        break;
      }
      var run = ApplyBatch.first(entries, place, applied, flushSchedule, rules);
      place = run.end(entries, place);
      start(run);
    }
    goingOn = false;
    if (!busy && applying) {
      applying = false;
      entries = List.of();
      whenApplied.run();
    }
  }

  private void start(ApplyBatch run) {
    measures.begin();
    journaling.refuse(run);
    shadowing.refuse(run);
    var purge = run.purge;
    if (purge != null
        && purges.find(purge, rows -> finish(run, LoadedValues.NOTHING, rows), this::interrupt)) {
      return;
    }
    if (!tables.split().serves()) {
      run.refuse(_ -> ErrorCode.SHARD_IS_SPLIT);
    }
    run.refuse(tables.notices()::refusal);
    if (transactions.hasIntents()) {
      run.refuse(transactions::refusal);
    }
    leaveOutAnswers(run);
    run.plan = run.step == null ? null : transactions.plan(run.step);
    journaling.unpack(run);
    shadowing.unpack(run);
    var piece = journaling.readPiece(run, engine);
    if (piece != null) {
      loadPiece(run, piece);
      return;
    } else if (journaling.endsBase(run)) {
      checkBase(run);
      return;
    } else if (journal.isLoading()) {
      finish(run, LoadedValues.NOTHING, null);
      return;
    }
    load(run);
  }

  private void load(ApplyBatch run) {
    switch (store.prepare(run.plan == null ? run.changes : run.plan.reads(), run.pastBytes)) {
      case Prepared.Ready(var loaded) -> finish(run, loaded, null);
      case Prepared.ToLoad(var load) ->
          StateReads.run(
              env, Lane.APPLY, load, loaded -> finish(run, loaded, null), this::interrupt);
    }
  }

  private void loadPiece(ApplyBatch run, Supplier<CommandEnvelope> read) {
    StateReads.run(
        env,
        Lane.APPLY,
        read,
        replay -> {
          run.tableCommand = replay;
          finish(run, LoadedValues.NOTHING, null);
        },
        this::interrupt);
  }

  private void checkBase(ApplyBatch run) {
    StateReads.run(
        env,
        Lane.BACKGROUND,
        RowRelations.check(store, journal.spareBytes()),
        fits -> {
          run.malformed = !fits;
          finish(run, LoadedValues.NOTHING, null);
        },
        this::interrupt);
  }

  /// Builds no answer that is too large or that no request waits for. So a change costs other
  /// members, and every member after a restart, only the change itself.
  private void leaveOutAnswers(ApplyBatch run) {
    for (int i = 0; i < run.requests.size(); i++) {
      var change = run.changes.get(i);
      var request = run.requests.get(i);
      if (!listener.awaits(request)) {
        run.changes.set(i, ChangeOnly.of(change));
        continue;
      }
      long bytes = store.footprint(change).answerBytes();
      long reserved = listener.reserveAnswer(request, bytes);
      run.pastBytes = i == 0 ? reserved : run.pastBytes;
      if (reserved < bytes) {
        run.leaveOutAnswer(i);
      } else if (run.heavy) {
        run.deleted = DeletedPairs.of(change, store);
        run.changes.set(i, run.deleted == null ? change : ChangeOnly.of(change));
      }
    }
  }

  /// A past revision has more data than the present one, from which the estimate came.
  private void loadAgain(ApplyBatch run) {
    long reserved = listener.reserveAnswer(run.requests.getFirst(), 2 * run.pastBytes);
    if (reserved > run.pastBytes) {
      run.pastBytes = reserved;
    } else {
      run.leaveOutAnswer(0);
      run.pastBytes = Long.MAX_VALUE;
    }
    load(run);
  }

  private void finish(ApplyBatch run, LoadedValues loaded, @Nullable PurgeRows purged) {
    if (closed) {
      return;
    } else if (loaded == LoadedValues.TOO_LARGE) {
      loadAgain(run);
      return;
    }
    var batch = new WriteBatch();
    long index = run.after.last().index();
    var step = run.plan == null ? null : transactions.apply(run.plan, index, loaded, batch);
    var result = step == null ? applyChanges(run, loaded, batch) : step.changes();
    if (step != null
        && !result.outcomes().isEmpty()
        && result.outcomes().getFirst() instanceof Outcome.Rejected) {
      Check.that(run.step == null, "a checked part of a transaction is applied");
      run.malformed = true;
    }
    journaling.record(run, result.outcomes(), step, batch);
    journaling.recover(run, batch);
    if (purged != null) {
      store.purged(purged, batch);
    }
    var changes = step == null ? run.changes : step.writes();
    observers.forEach(observer -> observer.addRows(changes, result.outcomes(), batch));
    var refusals = new ArrayList<Optional<ErrorCode>>(run.membershipEntries.size());
    run.membershipEntries.forEach(
        entry -> refusals.add(Optional.ofNullable(entry.apply(tables, batch))));
    var command = run.tableCommand;
    ErrorCode refusal;
    if (command != null && command.command() instanceof ShadowCommand) {
      refusal = shadowing.apply(run, command, result, index, batch);
    } else {
      refusal = command == null ? null : journaling.apply(run, command, index, batch);
    }
    journal.save(batch);
    batch.put(ShardKeys.APPLIED, ShardKeys.encode(run.after, feature())).mark(index);
    boolean rotates = run.heavy ? flushSchedule.add(batch.bytes()) : run.rotates;
    engine.write(batch);
    applied = run.after;
    measures.applied(changes, result.outcomes(), purged);
    purges.start();
    if (rotates) {
      engine.rotateMemtable(run.reclaim);
      addFlushPoint();
    }
    observers.forEach(observer -> observer.written(result.revisions()));
    if (run.sequel == JournalApplier.Sequel.OPEN) {
      copies.opened();
    } else if (run.sequel == JournalApplier.Sequel.USERS) {
      copies.usersReplaced();
    } else if (run.sequel == JournalApplier.Sequel.VERSIONS) {
      copies.versionsLoaded();
    }
    tell(run, result.outcomes(), refusals);
    if (run.refusedStep != null) {
      listener.applied(run.refusedStep, new StepResult.Moved());
    }
    if (run.step != null && step != null) {
      // Waiting requests come before the next transaction, which they would otherwise wait for.
      transactions.tellReleases();
      listener.applied(run.step.request(), step.result());
    }
    if (run.sequel == JournalApplier.Sequel.RELOAD) {
      copies.reload(() -> end(run, refusal, batch.bytes()), this::interrupt);
    } else {
      end(run, refusal, batch.bytes());
    }
  }

  private MvccStore.Applied applyChanges(ApplyBatch run, LoadedValues loaded, WriteBatch batch) {
    return journal.isLoading()
        ? NO_CHANGES
        : store.apply(run.changes, loaded, batch, journaling::reached);
  }

  private void end(ApplyBatch run, @Nullable ErrorCode refusal, long writtenBytes) {
    if (run.tableCommand != null) {
      tell(run.tableCommand, refusal);
    }
    pace.applied(run, writtenBytes);
  }

  private ClusterFeature feature() {
    var feature =
        tables.feature().max(journal.isUsed() ? ClusterFeature.JOURNALS : ClusterFeature.BASE);
    return transactions.isUsed() ? feature.max(ClusterFeature.TRANSACTIONS) : feature;
  }

  private void tell(CommandEnvelope envelope, @Nullable ErrorCode refusal) {
    listener.settled(envelope.request(), refusal);
    if (envelope.command() instanceof Command.UpdateShardMap) {
      listener.shardMapChanged();
    } else if (envelope.command() instanceof Command.Notice) {
      listener.membersChanged();
    }
  }

  private void tell(ApplyBatch run, List<Outcome> outcomes, List<Optional<ErrorCode>> refusals) {
    for (int i = 0; i < run.requests.size(); i++) {
      var outcome = outcomes.get(i);
      if (run.unanswered.get(i) && outcome instanceof Outcome.Done) {
        outcome = new Outcome.Unanswered();
      }
      LeaseTimes.track(lessor, run.changes.get(i), outcome);
      if (run.deleted == null) {
        listener.applied(run.requests.get(i), outcome);
      } else {
        run.deleted.answer(env, run.requests.get(i), outcome, listener);
      }
    }
    run.refused.forEach((request, why) -> listener.applied(request, new Outcome.Rejected(why)));
    for (int i = 0; i < run.membershipEntries.size(); i++) {
      var envelope = run.membershipEntries.get(i).envelope();
      if (envelope != null) {
        listener.settled(envelope.request(), refusals.get(i).orElse(null));
      }
    }
    run.maintenanceRequests.forEach(request -> listener.settled(request, null));
    if (!run.membershipEntries.isEmpty()) {
      listener.membersChanged();
    }
  }

  private void proceed() {
    busy = false;
    resume();
  }

  private void addFlushPoint() {
    flushSchedule.reset();
    flushPoints.add(applied, engine.durableMark());
  }

  /// The state of a snapshot begins to load.
  void loading() {
    Check.that(!applying, "nothing is applied while a snapshot is installed");
    measures.loading(true);
  }

  /// The state is that of the snapshot at `mark`.
  void loaded(SnapshotMark mark) {
    applied = mark;
    measures.loading(false);
    flushSchedule.reset();
    flushPoints = new FlushPoints(applied);
  }

  void close() {
    closed = true;
    pace.close();
    purges.close();
  }
}

package io.concordkv.node.shard;

import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.mvcc.lease.Lessor;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.auth.OperationRules;
import io.concordkv.node.intent.ResultArchive;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.shard.ApplyBatch.Rotation;
import io.concordkv.node.table.ApplyObserver;
import io.concordkv.node.table.ShardKeys;
import io.concordkv.node.table.ShardTables;
import io.concordkv.raft.Entry;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.storage.engine.lsm.LsmFootprint;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Applies committed entries to the keyspace and the tables of a shard, and keeps the applied
/// position and the flush points. On the loop.
///
/// 1. [ApplyBatches] groups consecutive entries.
/// 2. The [BatchHandler] of the batch checks it. A worker loads rows that are not in memory.
/// 3. The engine writes the handler's rows and the applied position in one [WriteBatch].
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

    /// The shadow is closed.
    void closed();

    /// The store has further revisions, which were not published.
    void versionsLoaded();

    /// The engine has other users.
    void usersReplaced();
  }

  private final Target shard;
  private final LsmEngine engine;
  private final List<ApplyObserver> observers;
  private final FlushSchedule flushSchedule;
  private final ShardListener listener;
  private final ApplyPace pace;
  private final ApplyMeasures measures;
  private final PurgeSearch purges;
  private final ApplyBatches batches;
  private final ChangesHandler changeHandler;
  private final StepHandler stepHandler;
  private final TableHandler tableHandler;
  private final PurgeHandler purgeHandler;
  private final CopyHandler copyHandler;
  private final ShadowHandler shadowHandler;

  /// The position and the configuration after the last applied entry.
  private SnapshotMark applied;

  /// The flush points that the engine has not made durable yet.
  private FlushPoints flushPoints;

  /// The index of the last entry for which a flush point was requested.
  private long wantedFlushPoint;

  /// The entries that are being applied. The list is empty between two calls of [#apply].
  private List<Entry> entries = List.of();

  /// Runs when all current entries are applied.
  private Runnable whenApplied = () -> {};

  /// The index of the next one among the current entries.
  private int place;

  /// Whether there are current entries.
  private boolean applying;

  /// Whether a batch waits for a worker or for memory.
  private boolean busy;

  /// Whether the loop over the batches is running, so that an immediate result does not recurse.
  private boolean goingOn;

  private boolean closed;

  /// @param applied the position of `target`, which is durable
  CommandApplier(
      Env env,
      Target target,
      SnapshotMark applied,
      FlushSchedule flushSchedule,
      List<ApplyObserver> observers,
      ShardListener listener,
      NodeLinks node) {
    this.applied = applied;
    this.flushSchedule = flushSchedule;
    this.observers = List.copyOf(observers);
    this.listener = listener;
    shard = target;
    engine = target.engine;
    pace = new ApplyPace(env.loop(), engine, flushSchedule, node.account(), this::proceed);
    measures = new ApplyMeasures(env);
    var files = new LsmFootprint(engine);
    purges =
        new PurgeSearch(
            env, shard.store, () -> files.tableBytes() + files.valueFileBytes(), node.hashing());
    flushPoints = new FlushPoints(applied);
    batches = new ApplyBatches(flushSchedule, shard.rules);
    var store = new BatchStore(env, shard, this.observers, this::interrupt, () -> closed);
    var journal = new JournalWriter(shard);
    changeHandler = new ChangesHandler(env, shard, store, journal, listener, () -> closed);
    stepHandler = new StepHandler(shard, store, journal, listener);
    tableHandler = new TableHandler(shard, journal, listener);
    purgeHandler = new PurgeHandler(shard, purges, this::interrupt, listener);
    copyHandler = new CopyHandler(shard, store, journal, listener);
    shadowHandler = new ShadowHandler(shard, store, journal, listener);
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
      var rest = entries.subList(place, entries.size());
      if (pace.holds(rest)) {
        break;
      }
      var batch = batches.first(rest, applied, shard.store.revision());
      place += (int) (batch.end().index() - rest.getFirst().index()) + 1;
      start(batch);
    }
    goingOn = false;
    if (!busy && applying) {
      applying = false;
      entries = List.of();
      whenApplied.run();
    }
  }

  private void start(ApplyBatch next) {
    measures.begin();
    Consumer<BatchHandler.Prepared> ready = prepared -> finish(next.end(), prepared);
    switch (next) {
      case ApplyBatch.Changes batch -> changeHandler.prepare(batch, ready);
      case ApplyBatch.Step batch -> stepHandler.prepare(batch, ready);
      case ApplyBatch.Table batch -> tableHandler.prepare(batch, ready);
      case ApplyBatch.Purge batch -> purgeHandler.prepare(batch, ready);
      case ApplyBatch.Copy batch -> copyHandler.prepare(batch, ready);
      case ApplyBatch.Shadow batch -> shadowHandler.prepare(batch, ready);
    }
  }

  private void finish(ApplyBatch.End end, BatchHandler.Prepared prepared) {
    if (closed) {
      return;
    }
    var rows = new WriteBatch();
    var result = prepared.apply(rows);
    shard.journal.save(rows);
    rows.put(ShardKeys.APPLIED, ShardKeys.encode(end.position(), feature())).mark(end.index());
    boolean rotates =
        end.rotation() == Rotation.BY_SIZE
            ? flushSchedule.add(rows.bytes())
            : end.rotation() == Rotation.YES;
    engine.write(rows);
    applied = end.position();
    var changes = result.changes();
    measures.applied(changes.mutations(), changes.outcomes(), result.purged());
    if (place == entries.size()) {
      purges.start();
    } else {
      // A waiting entry may be the next purge step, which searches by itself.
      purges.hashes().start();
    }
    if (rotates) {
      engine.rotateMemtable(end.reclaim());
      addFlushPoint();
    }
    observers.forEach(observer -> observer.written(changes.revisions()));
    afterSequel(
        result.sequel(),
        () -> {
          result.respond().run();
          pace.applied(result.addsData() ? rows.bytes() : 0);
        });
  }

  private void afterSequel(BatchHandler.Sequel sequel, Runnable then) {
    switch (sequel) {
      case NONE -> {}
      case OPEN -> shard.copies.opened();
      case CLOSE -> shard.copies.closed();
      case USERS -> shard.copies.usersReplaced();
      case VERSIONS -> shard.copies.versionsLoaded();
      case RELOAD -> {
        shard.copies.reload(then, this::interrupt);
        return;
      }
    }
    then.run();
  }

  private ClusterFeature feature() {
    var journals = shard.journal.isUsed() ? ClusterFeature.JOURNALS : ClusterFeature.BASE;
    var feature = shard.tables.feature().max(journals);
    if (shard.transactions.outcomes().hasResends()) {
      return feature.max(ClusterFeature.RESENT_OUTCOMES);
    } else if (!shard.transactions.results().archive().equals(ResultArchive.NONE)) {
      return feature.max(ClusterFeature.RESULT_ARCHIVE);
    } else if (shard.transactions.results().oldest() != 0) {
      return feature.max(ClusterFeature.KEYED_WRITES);
    }
    return shard.transactions.isUsed() ? feature.max(ClusterFeature.TRANSACTIONS) : feature;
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

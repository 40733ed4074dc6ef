package io.concordkv.node.shard;

import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.lease.Lessor;
import io.concordkv.mvcc.store.ChangeOnly;
import io.concordkv.mvcc.store.LoadedValues;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.mvcc.store.MvccStore.Prepared;
import io.concordkv.mvcc.store.PurgeRows;
import io.concordkv.mvcc.watch.WatchHub;
import io.concordkv.mvcc.watch.WatchOptions;
import io.concordkv.node.auth.AuthStore;
import io.concordkv.node.auth.OperationRules;
import io.concordkv.node.auth.UserSessions;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.raft.Entry;
import io.concordkv.raft.Role;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.SnapshotSink;
import io.concordkv.replica.SnapshotSource;
import io.concordkv.replica.StateMachine;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.LsmEngine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The replicated state of a shard: a keyspace with its leases and watches, the members, and the
/// users with their permissions.
///
/// Committed entries are applied in these steps:
/// 1. [ApplyBatch] groups consecutive entries.
/// 2. A worker loads rows that the changes need and that are not in memory.
/// 3. The engine writes the changes and the applied position in one [WriteBatch].
/// 4. If the [FlushSchedule] says so, the memtable is rotated.
/// 5. Watches and waiting requests receive the results.
/// 6. The next batch waits if the engine throttles writes, or the node lacks memory.
///
/// Invariants:
/// - After any crash, the state is that of an exact log position.
/// - Results are published only after the engine has the change.
/// - Application reads no clock and no random numbers, so all replicas reach the same state.
/// - Flush points depend neither on the size of batches nor on the speed of the engine, so all
///   replicas have the same files.
public final class ShardStateMachine implements StateMachine, StateSource.Shard {
  /// Maximum size of a snapshot chunk, which may exceed it by one pair.
  public static final int MAX_CHUNK_BYTES = 512 << 10;

  private final Env env;
  private final LsmEngine engine;
  private final MvccStore store;
  private final PurgeSearch purges;
  private final ApplyMeasures measures;
  private final WatchHub watches;
  private final Lessor lessor;
  private final int snapshotChunkBytes;
  private final Duration leaseGrace;
  private final MemberTable members = new MemberTable();
  private final ClusterNotices notices = new ClusterNotices(id -> store().lease(id) != null);
  private final ShardMapTable shardMap = new ShardMapTable();
  private final AuthStore auth;
  private final OperationRules rules;
  private final StoredTransactions transactions;
  private final FlushSchedule flushSchedule;
  private final ShardListener listener;
  private final ApplyPace pace;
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

  /// Opens the state in `engine`, which must be deterministic. An empty state begins at `start`.
  /// Blocks.
  ///
  /// @param snapshotChunkBytes minimum size of a snapshot chunk; it may exceed it by one pair
  /// @param leaseGrace time that a new leader adds to the full TTL of every lease
  public ShardStateMachine(
      Env env,
      LsmEngine engine,
      FlushSchedule flushSchedule,
      MvccOptions mvcc,
      WatchOptions watch,
      int snapshotChunkBytes,
      Duration leaseGrace,
      SnapshotMark start,
      ShardListener listener) {
    this.env = env;
    this.engine = engine;
    this.flushSchedule = flushSchedule;
    this.snapshotChunkBytes = snapshotChunkBytes;
    this.leaseGrace = leaseGrace;
    this.listener = listener;
    pace = new ApplyPace(env.loop(), engine, this::proceed);
    var stored = stored(engine);
    applied = stored == null ? start : stored;
    members.load(engine);
    notices.load(engine);
    shardMap.load(engine);
    auth = new AuthStore(new UserSessions(env.clock()));
    auth.load(engine);
    store = MvccStore.open(engine, mvcc);
    rules = new OperationRules(auth, store::leaseKeys);
    transactions = new StoredTransactions(store, notices::refusal, rules, () -> applied.last());
    transactions.load(engine.view()).get().run();
    measures = new ApplyMeasures(env);
    purges = new PurgeSearch(env, store);
    watches = new WatchHub(store, env, watch, listener::damaged);
    lessor = new Lessor(env.clock());
    flushPoints = new FlushPoints(applied);
  }

  /// The applied position of the state in `engine`; null: there is no state.
  public static @Nullable SnapshotMark stored(Engine engine) {
    var stored = engine.get(ShardKeys.APPLIED);
    return stored == null ? null : ShardKeys.decodeApplied(stored);
  }

  public MvccStore store() {
    return store;
  }

  public ApplyPace pace() {
    return pace;
  }

  public PurgeSearch purges() {
    return purges;
  }

  public WatchHub watches() {
    return watches;
  }

  public Lessor lessor() {
    return lessor;
  }

  @Override
  public LsmEngine engine() {
    return engine;
  }

  public ClusterNotices notices() {
    return notices;
  }

  /// The keyspaces and shards of the cluster. Only shard 1 has this map.
  public ShardMap shardMap() {
    return shardMap.current();
  }

  /// The users, roles and permissions.
  public AuthStore auth() {
    return auth;
  }

  /// The intents and outcomes of transactions over several shards.
  public StoredTransactions transactions() {
    return transactions;
  }

  /// The permissions that operations need.
  public OperationRules rules() {
    return rules;
  }

  public List<Member> members() {
    return members.all();
  }

  public @Nullable Member member(long id) {
    return members.get(id);
  }

  /// Removed members whose votes may still be needed by a member that does not know about the
  /// removal.
  public List<Long> neededMembers() {
    return members.needed();
  }

  /// Removed members that are no longer needed.
  public List<Long> releasedMembers() {
    return members.released();
  }

  public boolean wasReleased(long id) {
    return members.wasReleased(id);
  }

  /// Whether the id belongs to a removed member and must not be used again.
  public boolean wasRemoved(long id) {
    return members.wasRemoved(id);
  }

  /// Whether the member was removed, or is being replaced in a joint configuration.
  public boolean departs(long id) {
    var now = applied.configuration();
    return wasRemoved(id) || (now.outgoing().contains(id) && !now.voters().contains(id));
  }

  /// Whether another member than `id` is at one of `peerUrls`.
  public boolean taken(List<String> peerUrls, long id) {
    return members.taken(peerUrls, id);
  }

  /// Whether a flush point is requested and not yet reached.
  public boolean wantsFlushPoint() {
    return wantedFlushPoint > flushPoints.last().last().index();
  }

  /// Makes the state durable on this replica alone. Its files differ from those of the others from
  /// now on.
  public void flushAlone() {
    engine.flush();
    addFlushPoint();
  }

  @Override
  public SnapshotMark applied() {
    return applied;
  }

  @Override
  public @Nullable SnapshotMark durable() {
    return engine.isDeterministic() ? flushPoints.at(engine.durableMark()) : null;
  }

  @Override
  public long durableIndex() {
    return engine.durableMark();
  }

  /// Only requests a flush point: all replicas must flush at the same entry, so the node proposes
  /// it.
  @Override
  public void flush() {
    wantedFlushPoint = flushSchedule.isEmpty() ? wantedFlushPoint : applied.last().index();
  }

  @Override
  public void apply(List<Entry> committed, SnapshotMark after, Runnable done) {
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
    var purge = run.purge;
    if (purge != null
        && purges.find(purge, rows -> finish(run, LoadedValues.NOTHING, rows), this::interrupt)) {
      return;
    }
    run.refuse(notices::refusal);
    if (transactions.hasIntents()) {
      run.refuse(transactions::refusal);
    }
    leaveOutAnswers(run);
    run.plan = run.step == null ? null : transactions.plan(run.step);
    switch (store.prepare(run.plan == null ? run.changes : run.plan.reads())) {
      case Prepared.Ready(var loaded) -> finish(run, loaded, null);
      case Prepared.ToLoad(var load) ->
          StateReads.run(
              env, Lane.APPLY, load, loaded -> finish(run, loaded, null), this::interrupt);
    }
  }

  /// Builds no answer that is too large or that no request waits for. So a change costs other
  /// members, and every member after a restart, only the change itself.
  private void leaveOutAnswers(ApplyBatch run) {
    for (int i = 0; i < run.requests.size(); i++) {
      var change = run.changes.get(i);
      boolean awaited = listener.awaits(run.requests.get(i));
      if (!awaited || !store.answers(change)) {
        run.changes.set(i, ChangeOnly.of(change));
        run.unanswered.set(i, awaited);
      } else if (run.heavy) {
        run.deleted = DeletedPairs.of(change, store);
        run.changes.set(i, run.deleted == null ? change : ChangeOnly.of(change));
      }
    }
  }

  private void finish(ApplyBatch run, LoadedValues loaded, @Nullable PurgeRows purged) {
    if (closed) {
      return;
    }
    var batch = new WriteBatch();
    long index = run.after.last().index();
    var step = run.plan == null ? null : transactions.apply(run.plan, index, loaded, batch);
    var result = step == null ? store.apply(run.changes, loaded, batch) : step.changes();
    if (purged != null) {
      store.purged(purged, batch);
    }
    notices.leaseTimes().follow(run.changes, result.outcomes(), batch);
    var refusals = new ArrayList<Optional<ErrorCode>>(run.membershipEntries.size());
    run.membershipEntries.forEach(
        entry -> refusals.add(Optional.ofNullable(entry.apply(members, notices, shardMap, batch))));
    var authRefusal = changeAuth(run, batch);
    batch.put(ShardKeys.APPLIED, ShardKeys.encode(run.after, featureLevel())).mark(index);
    boolean rotates = run.heavy ? flushSchedule.add(batch.bytes()) : run.rotates;
    engine.write(batch);
    applied = run.after;
    measures.applied(step == null ? run.changes : step.writes(), result.outcomes(), purged);
    purges.start();
    if (rotates) {
      engine.rotateMemtable();
      addFlushPoint();
    }
    watches.publish(result.revisions());
    tell(run, result.outcomes(), refusals);
    if (run.step != null && step != null) {
      // Waiting requests come before the next transaction, which they would otherwise wait for.
      transactions.tellReleases();
      listener.applied(run.step.request(), step.result());
    }
    if (run.auth != null) {
      listener.settled(run.auth.request(), authRefusal);
    }
    pace.applied(run, batch.bytes());
  }

  private int featureLevel() {
    return ShardKeys.featureLevel(
        auth.used(), shardMap.current(), notices.hasLeaseTimes(), transactions.isUsed());
  }

  private @Nullable ErrorCode changeAuth(ApplyBatch run, WriteBatch batch) {
    return run.auth != null && run.auth.command() instanceof Command.Auth(var change)
        ? auth.apply(change, run.auth.by(), run.after.last().index(), batch)
        : null;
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

  @Override
  public void lead(Role role, long term, long leader) {
    if (role == Role.LEADER && !lessor.primary()) {
      lessor.promote(store.leases(), leaseGrace);
    } else if (role != Role.LEADER && lessor.primary()) {
      lessor.demote();
    }
    listener.lead(role, term, leader);
  }

  @Override
  public SnapshotSource snapshot(long from, boolean bare) {
    return new StateSource(env, this, from, bare, snapshotChunkBytes);
  }

  @Override
  public SnapshotSink restore() {
    return new StateSink(engine, this::restored);
  }

  /// The engine has switched to the state of a snapshot.
  private void restored(SnapshotMark mark, Runnable done) {
    Check.that(!applying, "nothing is applied while a snapshot is installed");
    measures.loading(true);
    var keys = store.reload();
    var steps = transactions.load(engine.view());
    Supplier<List<Runnable>> load = () -> List.of(keys.get(), steps.get());
    env.workers().run(Lane.BACKGROUND, load, env.loop(), swaps -> taken(mark, swaps, done));
  }

  private void taken(SnapshotMark mark, List<Runnable> swaps, Runnable done) {
    swaps.forEach(Runnable::run);
    members.load(engine);
    notices.load(engine);
    shardMap.load(engine);
    auth.load(engine);
    if (!mark.equals(stored(engine))) {
      throw new CorruptionError("a snapshot is not of the position that it was sent for");
    }
    applied = mark;
    measures.loading(false);
    listener.restored();
    listener.membersChanged();
    // A leader may have repaired its state: it must continue to track all leases.
    if (lessor.primary()) {
      lessor.demote();
      lessor.promote(store.leases(), leaseGrace);
    }
    watches.restored();
    transactions.tellReleases();
    flushSchedule.reset();
    flushPoints = new FlushPoints(applied);
    pace.restored();
    done.run();
  }

  public void close() {
    closed = true;
    pace.close();
    purges.close();
    engine.close();
  }
}

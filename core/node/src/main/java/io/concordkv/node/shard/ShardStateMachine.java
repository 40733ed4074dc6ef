package io.concordkv.node.shard;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.base.wiring.LateBound;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Revision;
import io.concordkv.mvcc.lease.Lessor;
import io.concordkv.mvcc.store.BatchPreparation;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.mvcc.watch.WatchHub;
import io.concordkv.mvcc.watch.WatchOptions;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthStore;
import io.concordkv.node.auth.OperationRules;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.JournalRecords;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.table.ApplyObserver;
import io.concordkv.node.table.ClusterNotices;
import io.concordkv.node.table.Member;
import io.concordkv.node.table.MemberTable;
import io.concordkv.node.table.ShardData;
import io.concordkv.node.table.ShardKeys;
import io.concordkv.node.table.ShardTables;
import io.concordkv.raft.Entry;
import io.concordkv.raft.Role;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.SnapshotSink;
import io.concordkv.replica.SnapshotSource;
import io.concordkv.replica.StateMachine;
import io.concordkv.storage.engine.lsm.LsmEngine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The replicated state of a shard: a keyspace with its leases and watches, the intents of
/// transactions, and the [ShardTables].
///
/// This class opens the state, gives access to its parts, and exchanges it in snapshots.
/// [CommandApplier] applies the log to it.
public final class ShardStateMachine implements StateMachine, StateSource.Shard {
  /// Maximum size of a snapshot chunk, which may exceed it by one pair.
  public static final int MAX_CHUNK_BYTES = 512 << 10;

  /// Watches stay open for this time after a rollback. A client that a script redirects meanwhile
  /// resumes them in etcd, whereas an error makes Kubernetes list all objects again.
  private static final Duration REDIRECT_TIME = Duration.ofSeconds(3);

  private final Env env;
  private final LsmEngine engine;
  private final MvccStore store;
  private final ShardTables tables;
  private final MemberTable members;
  private final OperationRules rules;
  private final StoredTransactions transactions;
  private final WatchHub watches;
  private final Lessor lessor;
  private final CommandApplier applier;
  private final int snapshotChunkBytes;
  private final Duration leaseGrace;
  private final ShardListener listener;
  private final ShardJournal journal = new ShardJournal();

  /// Returns the reason why this member serves no shard as a primary, or null.
  private final Supplier<@Nullable ConcordException> clusterRefusal;

  /// See [#observeRevision].
  private Runnable revisionObserver = () -> {};

  /// Whether the engine has a snapshot that is not yet in memory.
  private boolean installing;

  /// Whether the shadow was closed less than [#REDIRECT_TIME] ago.
  private boolean awaitsRedirect;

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
      ShardListener listener,
      NodeLinks node) {
    clusterRefusal = node.clusterRefusal();
    this.env = env;
    this.engine = engine;
    this.snapshotChunkBytes = snapshotChunkBytes;
    this.leaseGrace = leaseGrace;
    this.listener = listener;
    var stored = ShardKeys.applied(engine);
    var data = new LateBound<ShardData>("the keys and transactions of a shard");
    tables = new ShardTables(env.clock(), id -> store().lease(id) != null, data::get);
    tables.load(engine);
    members = tables.members();
    store = new MvccStore(engine, mvcc, !ShardJournal.isLoading(engine));
    loadJournal();
    rules = new OperationRules(tables.auth(), store::leaseKeys);
    var split = tables.split();
    transactions =
        new StoredTransactions(
            store,
            tables::refusal,
            rules,
            () -> applied().last(),
            split::pausesStep,
            node.barriers());
    transactions.load(engine.view()).get().run();
    watches = new WatchHub(store, env, watch, listener::damaged, this::watchEndReason);
    lessor = new Lessor(env.clock());
    data.set(new ShardData(store, transactions, journal, this::resume));
    store.keepRows(split.isRunning());
    split.observe(() -> store.keepRows(split.isRunning()));
    var observers = new ArrayList<>(tables.observers());
    observers.add(new RevisionFeed());
    var target =
        new CommandApplier.Target(
            engine, store, tables, transactions, rules, lessor, journal, new AsCopy());
    applier =
        new CommandApplier(
            env, target, stored == null ? start : stored, flushSchedule, observers, listener, node);
  }

  private final class RevisionFeed implements ApplyObserver {
    @Override
    public void written(List<Revision> revisions) {
      watches.publish(revisions);
      revisionObserver.run();
    }
  }

  /// Runs `observer` whenever the revision of the store may have risen. It replaces an earlier one.
  public void observeRevision(Runnable observer) {
    revisionObserver = observer;
  }

  /// Notes that this replica has applied all commands up to `revision` that can ever take effect.
  public void extendHorizon(long revision) {
    if (revision > store.readRevision()) {
      store.extendHorizon(revision);
      watches.publish(List.of());
    }
  }

  private final class AsCopy implements CommandApplier.CopyEvents {
    @Override
    public void reload(Runnable done, Consumer<CorruptionError> damaged) {
      env.reached("backup/loading");
      StateReads.run(env, Lane.BACKGROUND, reading(), swaps -> reloaded(swaps, done), damaged);
    }

    private void reloaded(List<Runnable> swaps, Runnable done) {
      if (!closed) {
        var users = auth().copy();
        long revision = store.revision();
        swaps.forEach(Runnable::run);
        auth().load(engine);
        // A shadow's next snapshot may have other changes at the same revisions.
        endOutdatedAccess(users, readRefusal() == null ? revision : Long.MAX_VALUE);
        watches.restored();
        done.run();
      }
    }

    @Override
    public void opened() {
      resume();
    }

    @Override
    public void closed() {
      awaitsRedirect = true;
      env.loop()
          .after(
              REDIRECT_TIME,
              () -> {
                awaitsRedirect = false;
                watches.endIfFinal();
              });
    }

    @Override
    public void versionsLoaded() {
      watches.endAll();
      watches.restored();
    }

    @Override
    public void usersReplaced() {
      var users = auth().copy();
      auth().load(engine);
      endOutdatedAccess(users, 0);
    }
  }

  /// Ends sessions and watches after a copy has replaced the state: if the users differ from
  /// `users`, who permitted them, or if the store is now below `revision`.
  private void endOutdatedAccess(AuthCopy users, long revision) {
    boolean otherUsers = !users.equals(auth().copy());
    if (otherUsers) {
      auth().sessions().closeAll();
    }
    if ((otherUsers && auth().enabled()) || store.revision() < revision) {
      watches.endAll();
    }
  }

  private void loadJournal() {
    journal.load(engine);
    if (journal.isLoading()) {
      store.suspend();
    }
  }

  public ShardJournal journal() {
    return journal;
  }

  /// The readers, the restore and the standby replication of the cluster. Only shard 1 has them.
  public ClusterCopies copies() {
    return tables.copies();
  }

  /// The reason why this member serves no shard as a primary, or null if there is none.
  public @Nullable ConcordException clusterRefusal() {
    return clusterRefusal.get();
  }

  /// The error for writes, linearizable reads and renewals of leases, or null if the shard serves
  /// them.
  public @Nullable ConcordException clientRefusal() {
    return orRoleRefusal(tables.shadow().refusal());
  }

  /// The error for one command of a client, or null if the shard accepts it.
  public @Nullable ConcordException clientRefusal(Command command) {
    return JournalRecords.changesData(command)
        ? orRoleRefusal(tables.shadow().refusal(command))
        : null;
  }

  private @Nullable ConcordException orRoleRefusal(@Nullable ErrorCode code) {
    return code == null ? roleRefusal() : new ConcordException(code);
  }

  /// The error for all reads and watches while a shadow loads a snapshot; else null.
  public @Nullable ErrorCode readRefusal() {
    return tables.shadow().mode() == ShadowMode.LOADING ? ErrorCode.SHADOW_LOADING : null;
  }

  private @Nullable String watchEndReason() {
    var refusal = tables.shadow().watchRefusal();
    return refusal == null || awaitsRedirect ? null : refusal.message();
  }

  /// The error for clients because of the role of the shard or of the cluster, or null if both are
  /// primaries.
  public @Nullable ConcordException roleRefusal() {
    var refusal = clusterRefusal();
    return refusal != null || (journal.role() == ShardRole.PRIMARY && !copies().isClosingDefault())
        ? refusal
        : CopyErrors.of(
            ErrorCode.NOT_PRIMARY, "a restore or a change of roles is in progress. Try again");
  }

  /// Whether the engine has a snapshot that is not yet in memory.
  public boolean isInstalling() {
    return installing;
  }

  /// Whether a change needs a batch of its own.
  public static boolean mayChangeMany(Mutation change) {
    return ApplyBatches.mayChangeMany(change) || BatchPreparation.needsExactState(change);
  }

  public ShardTables tables() {
    return tables;
  }

  public MvccStore store() {
    return store;
  }

  public PurgeSearch purges() {
    return applier.purges();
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
    return tables.notices();
  }

  /// The keyspaces and shards of the cluster. Only shard 1 has this map.
  public ShardMap shardMap() {
    return tables.shardMap();
  }

  /// The users, roles and permissions.
  public AuthStore auth() {
    return tables.auth();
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
    var now = applied().configuration();
    return wasRemoved(id) || (now.outgoing().contains(id) && !now.voters().contains(id));
  }

  /// Whether another member than `id` is at one of `peerUrls`.
  public boolean taken(List<String> peerUrls, long id) {
    return members.taken(peerUrls, id);
  }

  /// Whether a flush point is requested and not yet reached.
  public boolean wantsFlushPoint() {
    return applier.wantsFlushPoint();
  }

  /// Makes the state durable on this replica alone. Its files differ from those of the others from
  /// now on.
  public void flushAlone() {
    applier.flushAlone();
  }

  @Override
  public SnapshotMark applied() {
    return applier.applied();
  }

  @Override
  public @Nullable SnapshotMark durable() {
    return applier.durable();
  }

  @Override
  public long durableIndex() {
    return engine.durableMark();
  }

  /// Only requests a flush point: all replicas must flush at the same entry, so the node proposes
  /// it.
  @Override
  public void flush() {
    applier.flush();
  }

  @Override
  public void apply(List<Entry> committed, SnapshotMark after, Runnable done) {
    applier.apply(committed, after, done);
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
    applier.loading();
    installing = true;
    env.workers().run(Lane.BACKGROUND, reading(), env.loop(), swaps -> taken(mark, swaps, done));
  }

  /// Reads the keys and transactions on a worker. The results replace those in memory.
  private Supplier<List<Runnable>> reading() {
    var keys = store.reload(!ShardJournal.isLoading(engine));
    var steps = transactions.load(engine.view());
    return () -> List.of(keys.get(), steps.get());
  }

  /// Gives all leases their full time, on the leader.
  public void restartLeases() {
    if (lessor.primary()) {
      lessor.demote();
      lessor.promote(store.leases(), leaseGrace);
    }
  }

  private void taken(SnapshotMark mark, List<Runnable> swaps, Runnable done) {
    var users = auth().copy();
    long revision = store.revision();
    long stamp = journal.stamp();
    long epoch = tables.shadow().epoch();
    swaps.forEach(Runnable::run);
    tables.load(engine);
    if (!mark.equals(ShardKeys.applied(engine))) {
      throw new CorruptionError("a snapshot is not of the position that it was sent for");
    }
    applier.loaded(mark);
    installing = false;
    loadJournal();
    if (journal.stamp() != stamp || journal.role() == ShardRole.STANDBY) {
      // The snapshot may contain a restore or a full copy from the primary.
      endOutdatedAccess(users, journal.stamp() == stamp ? 0 : revision);
    } else if (tables.shadow().epoch() != epoch) {
      endOutdatedAccess(users, Long.MAX_VALUE);
    }
    listener.restored();
    listener.membersChanged();
    listener.shardMapChanged();
    resume();
    transactions.tellReleases();
    applier.pace().restored();
    done.run();
  }

  public void close() {
    closed = true;
    applier.close();
    engine.close();
  }

  /// Lets the timers of leases and the watches continue with a repaired, copied or reopened state.
  private void resume() {
    restartLeases();
    if (!journal.isLoading()) {
      watches.restored();
    }
    revisionObserver.run();
  }
}

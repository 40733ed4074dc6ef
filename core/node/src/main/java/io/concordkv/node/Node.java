package io.concordkv.node;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.node.admission.FairAdmission;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.control.BackupSchedules;
import io.concordkv.node.control.ClusterControl;
import io.concordkv.node.control.ClusterPlacement;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.copy.ClusterSource;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.copy.IdAssignment;
import io.concordkv.node.cut.ConsistentCuts;
import io.concordkv.node.health.ClockWatch;
import io.concordkv.node.health.ConditionLog;
import io.concordkv.node.health.DiskWatch;
import io.concordkv.node.health.WatchedEnv;
import io.concordkv.node.limits.MemoryShare;
import io.concordkv.node.limits.NodeSizes;
import io.concordkv.node.maintenance.LogLossHorizon;
import io.concordkv.node.members.ClusterUpgrade;
import io.concordkv.node.members.MemberCalls;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.members.MemberIntroductions;
import io.concordkv.node.members.UndialedMember;
import io.concordkv.node.members.UserReplication;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.requests.RequestDispatcher;
import io.concordkv.node.sharded.ShardSplits;
import io.concordkv.node.sharded.ShardedTransactions;
import io.concordkv.node.standby.ClusterPair;
import io.concordkv.node.standby.Standby;
import io.concordkv.node.transaction.LostMapVersions;
import io.concordkv.node.transaction.TransactionDriver;
import io.concordkv.node.transaction.Transactions;
import io.concordkv.replica.ReplicaHost;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One running node: what exists once for a process. That is the directory lock, the identity, the
/// transport, the [ReplicaHost] with its log, and the timer of the periodic work.
///
/// [HostedShards] has the replicas of all shards with a replica here. Requests go to
/// [#defaultShard], whose Raft group is [#GROUP], or to another shard in [#hosted].
///
/// 1. [#open] locks the directory, and reads or creates the identity.
/// 2. It connects to the other nodes, reads the log, and starts the default shard.
/// 3. The other replicas start and stop as the shard map in the default shard says.
/// 4. Every 100 ms, the shards, the placement and the transactions do their periodic work.
/// 5. [#stop] transfers leadership and closes everything in the reverse order.
///
/// Invariants:
/// - One process at a time uses a directory, and its identity never changes.
/// - Any thread may call the methods that do not name the loop.
public final class Node {
  public static final long GROUP = ShardMap.DEFAULT_SHARD;

  private static final Duration SWEEP = Duration.ofMillis(100);

  private final Env env;
  private final DataDirectoryLock lock;
  private final MemberIdentity identity;
  private final boolean isNewSoleFounder;
  private final HistoryRetention retention;
  private final Transport transport;
  final ReplicaHost host;
  private final DiskWatch disk;
  private final ConditionLog conditionLog;
  private final HostedShards shards;
  private final HostedShard hosted;
  private final ClusterControl control;
  private final ShardSplits splits;
  private final LostMapVersions lostVersions;
  private final ClusterJournals journals;
  private final IdAssignment ids;
  private final ClusterUpgrade upgrade;
  private final BackupSchedules backups;
  private final ClockWatch clocks;
  private final ClusterPair pair;
  private final TransactionDriver transactions;
  private final ConsistentCuts cuts;
  private final LogLossHorizon lossHorizon;
  private final MemberIntroductions introductions;
  private final MemberCalls calls;
  private final UserReplication users;
  private final List<Runnable> memberObservers = new ArrayList<>();
  private boolean closed;

  /// Opens or creates the node in the files of `env` and starts it. Blocks. Called on the loop.
  ///
  /// Fails with a [ConcordException] if the data belongs to another cluster or member, and with a
  /// [CorruptionError] if it is damaged.
  public static Node open(Env env, NodeConfig config, Bootstrap bootstrap, MemberDialer dialer) {
    return new Node(WatchedEnv.of(env), config, bootstrap, dialer);
  }

  private Node(WatchedEnv env, NodeConfig given, Bootstrap bootstrap, MemberDialer dialer) {
    this.env = env;
    env.files().createDirectories("");
    lock = DataDirectoryLock.of(env.files());
    var config = NodeSizes.fit(given, env);
    retention = config.background().retention();
    boolean isNew = !isSettled(env.files());
    identity = MemberIdentity.settle(env, bootstrap);
    isNewSoleFounder = isNew && identity.founder() && identity.first().size() == 1;
    transport = dialer.dial(identity.member(), identity.cluster(), identity.directoryId());
    host =
        ReplicaHost.open(
            env, transport, ShardSite.host(env.files(), config, identity.member()), this::receive);
    disk = new DiskWatch(env, config, host);
    conditionLog = new ConditionLog(env.clock(), this::conditions);
    try {
      shards =
          new HostedShards(
              env,
              config,
              bootstrap,
              identity,
              host,
              disk,
              transport,
              (members, removed) -> {
                dialer.members(members, removed);
                memberObservers.forEach(env.loop()::post);
              });
    } catch (ConcordException refused) {
      // The process of a removed member may go on with a new node.
      host.close();
      transport.close();
      lock.close();
      throw refused;
    }
    hosted = shards.defaultShard();
    transactions =
        new TransactionDriver(
            env,
            id(),
            hosted.stateMachine()::shardMap,
            shards::local,
            transport,
            config.leaders(),
            shards.levels());
    shards.connect(transactions);
    cuts =
        new ConsistentCuts(
            env,
            id(),
            transport,
            this::peerIds,
            hosted.stateMachine()::shardMap,
            shards::replica,
            config.leaders().maxRoundTrip());
    var access = new ShardControlAccess(shards, transactions::owedCommits);
    control =
        new ClusterControl(
            env,
            config,
            id(),
            transport,
            access,
            hosted.parts.members,
            shards.levels(),
            transactions);
    splits =
        new ShardSplits(
            env,
            config.members().splitBytes(),
            hosted.stateMachine()::shardMap,
            keyspaces(),
            shards::replica,
            () -> shards.levels().isFinalized(ClusterFeature.RESENT_OUTCOMES));
    clocks = new ClockWatch(env, transport, this::peerIds, this::hasRetention);
    hosted.access().revokeBy(clocks::latestMillis);
    users = new UserReplication(env, id(), hosted.stateMachine(), hosted.replica(), transport);
    var copies =
        new CopyContext(env, id(), cluster(), access, keyspaces(), users, clocks::latestMillis);
    journals = new ClusterJournals(copies, transport, shards::journal);
    ids = new IdAssignment(copies, isNew && identity.founder());
    hosted.whenReady(ids::sweep);
    upgrade =
        new ClusterUpgrade(
            env,
            shards.levels(),
            hosted.stateMachine(),
            hosted.parts.context.writes(),
            () -> access.leadsCluster() && access.hasAppliedEarlierTerms());
    hosted.whenReady(upgrade::sweep);
    pair = new ClusterPair(journals);
    shards.obey(pair::refusal);
    lostVersions = new LostMapVersions(hosted.stateMachine()::shardMap, keyspaces()::change);
    backups =
        new BackupSchedules(
            env,
            cluster(),
            access,
            reader -> new ClusterSource(journals, reader, BackupSchedules.READER_EXPIRY));
    backups.pruneBy(clocks::retentionMillis);
    lossHorizon = new LogLossHorizon(host, hosted.replica(), hosted.stateMachine());
    introductions = new MemberIntroductions(env, id(), hosted.stateMachine()::members, transport);
    calls =
        new MemberCalls(
            env,
            transport,
            hosted.stateMachine()::members,
            () -> upgrade.isFinalized(ClusterFeature.CALL_FRAMES),
            introductions::knows);
    env.loop().post(this::sweep);
  }

  /// The clock and the loop of this node.
  public Env env() {
    return env;
  }

  /// The budget that this node shares with its server.
  public MemoryBudget memory() {
    return env.memory();
  }

  /// The free space on the disk of the data, in bytes. Blocks; any thread may call it.
  public long usableSpace() {
    return env.files().usableSpace();
  }

  /// The files of this node, which are encrypted if its data is. Any thread may use them.
  public FileSystem files() {
    return env.files();
  }

  /// The memory of each keyspace on this member. Internal. On the loop.
  public List<MemoryShare> memoryShares() {
    return shards.limits().memoryShares(hosted.stateMachine().shardMap());
  }

  /// The free space on the disk that the log and the compactions need. On the loop.
  public long diskReserveBytes() {
    return shards.limits().diskReserveBytes();
  }

  /// The admission control for client calls, and its counters. On the loop.
  public FairAdmission admission() {
    return shards.admission();
  }

  /// The open files that this node shares with its server.
  public FileBudget fileBudget() {
    return env.fileBudget();
  }

  /// Replies with the result of `read`, which runs on the loop and must be short. Fails if this
  /// node has stopped, or if `read` throws a [ConcordException]. Any thread may call it.
  public <T> void inspect(Supplier<T> read, Reply<T> reply) {
    env.loop()
        .post(() -> {
          T result;
          try {
            if (closed) {
              throw new ConcordException(ErrorCode.STOPPED);
            }
            result = read.get();
          } catch (ConcordException refused) {
            reply.failed(refused);
            return;
          }
          reply.done(result);
        });
  }

  /// Whether this node has a peer connection to another member. On the loop.
  public boolean isConnected(long member) {
    return member != id() && transport.connected(member);
  }

  /// Whether this member hears the leader of `default`, or a majority of its voters. Connections
  /// prove neither, because they outlast the start of a partition. On the loop.
  public boolean hearsCluster() {
    var voters = hosted.stateMachine().members().stream().filter(each -> !each.learner()).toList();
    long heard = voters.stream().filter(each -> each.id() == id() || host.hears(each.id())).count();
    return 2 * heard > voters.size() || host.hears(hosted.replica().status().leader());
  }

  /// Whether this member has applied all entries of `default` that it knows to be committed. On the
  /// loop.
  public boolean hasAppliedCommits() {
    return hosted.replica().applyLag() == 0;
  }

  /// The members that have connected to this node, but cannot be dialed. On the loop.
  public List<UndialedMember> undialedMembers() {
    var found = new ArrayList<UndialedMember>();
    for (var member : hosted.stateMachine().members()) {
      var peer = transport.inboundOnly(member.id());
      if (peer != null) {
        found.add(new UndialedMember(member.id(), peer.advertised(), peer.source()));
      }
    }
    return found;
  }

  /// The history that stays when this node compacts as a leader.
  public HistoryRetention retention() {
    return retention;
  }

  /// The shard of the default keyspace.
  public HostedShard defaultShard() {
    return hosted;
  }

  /// The replica of a shard on this node; null if there is none. On the loop.
  public @Nullable HostedShard hosted(long id) {
    return shards.get(id);
  }

  /// All shards with a replica on this node, in order of id. On the loop.
  public Collection<HostedShard> hosted() {
    return shards.all();
  }

  /// The term in which the last replica of a shard was removed from this node; 0: never. For the
  /// simulator; on the loop.
  public long removedIn(long shard) {
    return host.removedIn(shard);
  }

  /// Reports the keyspaces and shards of the cluster to `observer`, now and at each change. On the
  /// loop.
  public void observeShardMap(Consumer<ShardMap> observer) {
    env.loop().post(() -> shards.observe(observer));
  }

  /// Reports the ids of the cluster to `observer`, now and at each change. On the loop.
  public void observeHistories(Consumer<HistoryIds> observer) {
    env.loop().post(() -> hosted.stateMachine().tables().histories().observe(observer));
  }

  /// Runs `observer` now and after each change of the nodes of the cluster. On the loop.
  public void observeMembers(Runnable observer) {
    env.loop()
        .post(() -> {
          memberObservers.add(observer);
          observer.run();
        });
  }

  /// The keyspaces of the cluster, and changes of them.
  public KeyspaceChanges keyspaces() {
    return control.keyspaces();
  }

  /// The state of an upgrade, and its finalization. On the loop.
  public ClusterUpgrade upgrade() {
    return upgrade;
  }

  /// Splits of shards.
  public ShardSplits splits() {
    return splits;
  }

  /// The schedules of backups. On the loop.
  public BackupSchedules backups() {
    return backups;
  }

  /// The checks of the wall clock, and the time for retention. On the loop.
  public ClockWatch clocks() {
    return clocks;
  }

  /// Starts to compare the wall clock with the last run and with the other members. Call it once,
  /// before backup targets are connected and series are served.
  public void watchClocks(Consumer<String> warnings) {
    env.loop()
        .post(() -> {
          clocks.start(warnings);
          if (isNewSoleFounder) {
            // Its empty state is current. Later, a client's new series would look like old data.
            clocks.ready();
            return;
          }
          hosted.whenReady(() -> {
            clocks.continueFrom(backups.table().uploadedMillis());
            clocks.ready();
          });
        });
  }

  private List<Long> peerIds() {
    return hosted.stateMachine().members().stream()
        .map(member -> member.id())
        .filter(id -> id != id())
        .toList();
  }

  private boolean hasRetention() {
    return !backups.table().schedules().isEmpty()
        || !hosted.stateMachine().shardMap().declarations().all(Declaration.Kind.SERIES).isEmpty();
  }

  /// The exchange of cards between the servers of the members.
  public MemberIntroductions introductions() {
    return introductions;
  }

  /// The calls between the servers of the members. Internal.
  public MemberCalls calls() {
    return calls;
  }

  /// The members' confirmations for `auth enable`. Internal.
  public UserReplication users() {
    return users;
  }

  /// The cluster as the source and the destination of copies.
  public ClusterLink journals() {
    return journals;
  }

  /// As [#journals()], with the state of the copies, which belongs to the loop.
  public ClusterJournals copies() {
    return journals;
  }

  /// The cluster as a primary or as a standby.
  public Standby standby() {
    return pair;
  }

  /// Atomic commits over several keyspaces.
  public Transactions transactions() {
    var cluster = hosted.stateMachine();
    // Permissions are checked first, so nobody can use up the rate limit of another tenant.
    var charged =
        new ChargedTransactions(
            new RequestDispatcher(env.loop()), admission(), cluster::shardMap, transactions);
    return new ShardedTransactions(env.loop(), cluster, shards.leases(), charged);
  }

  /// The revisions for snapshot reads across shards. Internal.
  public ConsistentCuts cuts() {
    return cuts;
  }

  /// The nodes and shards of the cluster, and changes of their placement.
  public ClusterPlacement placement() {
    return control.placement();
  }

  /// Reports damage and its repair to `observer`, one line each. On the loop.
  public void observeDamage(Consumer<String> observer) {
    env.loop().post(() -> hosted.parts.repair.observe(observer));
  }

  /// Reports to `observer` when the memory or the disk stops a keyspace or cuts a journal, one line
  /// each. On the loop.
  public void observeLimits(Consumer<String> observer) {
    env.loop().post(() -> journals.observeOverflows(observer));
    env.loop()
        .post(() ->
            shards
                .limits()
                .observe((id, text) -> {
                  var keyspace = hosted.stateMachine().shardMap().keyspace(id);
                  observer.accept(
                      "keyspace " + (keyspace == null ? id : keyspace.name()) + " " + text);
                }));
  }

  /// The problems of this node and its replicas: one of each kind, the most urgent one first. On
  /// the loop.
  public List<MemberCondition> conditions() {
    return Stream.concat(shards.conditions().stream(), clocks.condition().stream()).toList();
  }

  /// Reports the start and the end of [#conditions] to `observer`, one line each. On the loop.
  public void observeConditions(Consumer<String> observer) {
    env.loop().post(() -> conditionLog.observe(observer));
  }

  /// Whether the directory holds a node. If not, its [Bootstrap] decides the identity.
  public static boolean isSettled(FileSystem files) {
    return MemberIdentity.isSettled(files);
  }

  /// Runs `task` as soon as this node has a state. It may first have to get one from a peer.
  public void whenStatePresent(Runnable task) {
    env.loop().post(() -> hosted.parts.repair.whenStatePresent(task));
  }

  /// This node's member id.
  public long id() {
    return identity.member();
  }

  public long cluster() {
    return identity.cluster();
  }

  /// Transfers leadership if possible, closes, and then runs `stopped`. Any thread may call it.
  public void stop(Runnable stopped) {
    var loop = env.loop();
    Runnable end =
        () -> {
          close();
          stopped.run();
        };
    loop.post(() -> {
      if (closed) {
        stopped.run();
      } else {
        // The last transfer can end within other work that still needs the log, such as a removal.
        shards.leaveLeadership(() -> loop.post(end));
      }
    });
  }

  private void close() {
    if (closed) {
      return;
    }
    closed = true;
    calls.close();
    users.close();
    admission().close();
    transactions.close();
    cuts.close();
    upgrade.close();
    splits.close();
    pair.close();
    backups.close();
    journals.close();
    shards.stop();
    host.close();
    shards.close();
    transport.close();
    lock.close();
  }

  private void receive(long from, Frame frame) {
    shards.soleVoters().observe(from, frame);
    if (!closed
        && !calls.receive(from, frame)
        && !control.receive(from, frame)
        && !transactions.receive(frame)
        && !cuts.receive(from, frame)
        && !journals.receive(from, frame)
        && !users.receive(from, frame)
        && !clocks.receive(from, frame)
        && !introductions.receive(from, frame)) {
      shards.receive(from, frame);
    }
  }

  private void sweep() {
    if (!closed) {
      disk.sweep();
      conditionLog.sweep();
      lossHorizon.sweep();
      introductions.sweep();
      calls.sweep();
      var due = shards.sweep();
      lossHorizon.release(shards.hasFetchedMap(), shards.hasStartedAll());
      control.sweep();
      ids.sweep();
      upgrade.sweep();
      clocks.sweep();
      backups.sweep();
      due.stream()
          .filter(shard -> shard.parts.sharded)
          .forEach(shard -> splits.sweep(shard.parts.context));
      splits.sweep();
      due.forEach(shard -> transactions.sweep(HostedShards.local(shard)));
      due.forEach(shard -> lostVersions.sweep(HostedShards.local(shard)));
      due.forEach(shard -> journals.markShadow(shard.parts.journal));
      if (hosted.stateMachine().copies().isUsed()) {
        journals.sweep(
            due.stream().map(shard -> shard.parts.journal), shards.limits().isDiskTight());
      }
      pair.sweep();
      host.afterTicks(SWEEP, this::sweep);
    }
  }
}

package io.concordkv.node;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.base.ConcordException;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.wrapper.Lifetime;
import io.concordkv.base.wrapper.ScopedEnv;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.browse.BrowsePage;
import io.concordkv.mvcc.browse.BrowseQuery;
import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.access.AccessControl;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.admission.CallCost;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.api.NodeBacklog;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.NodeStatus;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.api.WatchHandle;
import io.concordkv.node.auth.OperationRules;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.leases.LeaseRequests;
import io.concordkv.node.maintenance.ClusterAlarms;
import io.concordkv.node.maintenance.EtcdSnapshots;
import io.concordkv.node.maintenance.NodeSnapshots;
import io.concordkv.node.members.ClusterMembership;
import io.concordkv.node.members.FeatureLevels;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.requests.KeyspaceRequests;
import io.concordkv.node.requests.RequestGuard;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.requests.TransactionSteps;
import io.concordkv.node.shadow.ShadowRequests;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.sharded.LocalReplica;
import io.concordkv.node.sharded.ShardedLeases;
import io.concordkv.replica.Replica;
import io.concordkv.transport.Frame;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// One shard on this node: the entrance for its requests. [ShardAssembly] builds the parts that
/// serve them: the replica in the Raft group, the state machine, and a list of components.
///
/// The path of a write:
/// 1. [KeyspaceRequests] brings the request to the loop.
/// 2. `PendingWrites` sends the command to the leader, which proposes it (`LeaderProposals`).
/// 3. Raft commits the entry, and the [ShardStateMachine] of each member applies it.
/// 4. The reply receives the result of this member.
///
/// Each keyspace has a shard with revisions, leases, watches, users and alarms of its own.
///
/// Life: the node creates the shard on the loop, and [HostedShards] calls [#sweep] several times a
/// second. At the end, the node calls [#stop], closes the replica, and then calls [#close].
///
/// Invariants:
/// - Any thread may call the request methods. They return at once. Replies run on the loop and must
///   not block.
/// - A write with an unknown outcome fails with a timeout. The shard never sends it again.
public final class HostedShard implements EtcdStore {
  final ShardAssembly parts;

  /// Owns the timers, registrations and jobs of all parts. [#stop] ends it.
  final ScopedEnv env;

  private final ShardContext context;
  private final Scheduler loop;
  private final FeatureLevels levels;
  private final KeyspaceRequests keyspace;
  private final LeaseRequests leases;
  private final ShardedLeases shardedLeases;
  private final ShadowRequests shadow;

  /// Opens or creates the replica and starts it. Blocks. Fails with a `CorruptionError` if the
  /// state is damaged and no other member has a copy.
  HostedShard(
      NodeContext node,
      ScopedEnv env,
      NodeConfig config,
      ShardSite site,
      ShardEngines engine,
      ShardEvents.Observer observer) {
    this.env = env;
    parts = new ShardAssembly(node, env, config, site, engine, observer);
    context = parts.context;
    loop = node.env().loop();
    levels = node.levels();
    keyspace = parts.keyspace;
    leases = parts.leases.requests();
    shardedLeases = node.leases();
    shadow =
        new ShadowRequests(context, parts.limits, parts.maintenance.quota(), levels, parts.sharded);
  }

  LocalReplica local() {
    return new LocalReplica(context, leases, keyspace, parts.guard, parts.maintenance.quota());
  }

  /// The id of the shard and of its Raft group.
  public long id() {
    return context.group();
  }

  @Override
  public void range(RangeQuery query, boolean serializable, Reply<Answer<Result.Ranged>> reply) {
    keyspace.range(query, serializable, reply);
  }

  @Override
  public void browse(BrowseQuery query, boolean serializable, Reply<Answer<BrowsePage>> reply) {
    keyspace.browse(query, serializable, reply);
  }

  @Override
  public void write(Mutation mutation, Reply<Answer<Result>> reply) {
    if (parts.sharded && OperationRules.dependsOnLeases(mutation)) {
      context.dispatcher().start(reply, caller -> shardedLeases.write(local(), mutation, caller));
    } else {
      keyspace.write(mutation, reply);
    }
  }

  @Override
  public void readSerializable(Operation.GuardedCommit commit, Reply<Answer<Result>> reply) {
    keyspace.readSerializable(commit, reply);
  }

  /// Responds if the caller may run `commit`, and runs nothing.
  public void checkPermission(Operation.GuardedCommit commit, Reply<Boolean> reply) {
    keyspace.checkPermission(commit, reply);
  }

  @Override
  public void compact(long revision, boolean physical, Reply<Answer<Result>> reply) {
    keyspace.compact(revision, physical, reply);
  }

  @Override
  public void grantLease(long id, long ttlSeconds, Reply<Answer<Result>> reply) {
    leases.grant(id, ttlSeconds, reply);
  }

  @Override
  public void keepAlive(long id, Reply<Answer<Long>> reply) {
    leases.keepAlive(id, reply);
  }

  @Override
  public void timeToLive(long id, boolean keys, Reply<Answer<LeaseState>> reply) {
    leases.timeToLive(id, keys, reply);
  }

  @Override
  public void leases(Reply<Answer<List<Long>>> reply) {
    leases.list(reply);
  }

  @Override
  public ClusterMembership membership() {
    return parts.members.requests();
  }

  @Override
  public ClusterAlarms alarms() {
    return parts.maintenance.alarms();
  }

  public ShadowRequests shadow() {
    return shadow;
  }

  /// Snapshots of the local state, in directories.
  public NodeSnapshots snapshots() {
    return parts.maintenance.snapshots();
  }

  @Override
  public EtcdSnapshots etcdSnapshots() {
    return parts.maintenance.etcdSnapshots();
  }

  @Override
  public WatchHandle watch(WatchSink sink, Caller caller) {
    return parts.watchStreams.open(
        sink,
        span -> {
          var partial = stateMachine().readRefusal();
          return partial == null ? parts.guard.watchRefusal(span, caller) : partial.message();
        },
        handle -> parts.guard.follow(handle, sink, caller));
  }

  @Override
  public AccessControl access() {
    return parts.access;
  }

  @Override
  public UserAccounts accounts() {
    return parts.accounts;
  }

  public ShardStateMachine stateMachine() {
    return context.state();
  }

  public Replica replica() {
    return context.replica();
  }

  /// Checks the permissions for keys. In a sharded keyspace, [#access] has no users.
  public RequestGuard guard() {
    return parts.guard;
  }

  /// Whether this replica has applied all entries that it knows to be committed. On the loop.
  public boolean hasAppliedCommits() {
    return replica().applyLag() == 0;
  }

  /// The term of the last known leader.
  public long term() {
    return parts.events.leadership().term();
  }

  public NodeBacklog backlog() {
    var writes = context.writes();
    return new NodeBacklog(
        writes.size(),
        writes.unsent(),
        context.reads().size(),
        parts.leases.openQuestions(),
        replica().backlog());
  }

  @Override
  public void status(Reply<Answer<NodeStatus>> reply) {
    loop.post(() -> context.headers().answer(reply, status()));
  }

  /// The size of the keys, leases and archived results, with the history if there is a quota. On
  /// the loop.
  public long storedBytes() {
    return parts.maintenance.quota().keyBytes()
        + stateMachine().transactions().results().archive().bytes();
  }

  /// The time for which this replica is certain to have all idempotency keys. On the loop.
  public Duration idempotencyWindow() {
    return parts.retention.window();
  }

  /// The present type of this member. On the loop.
  public MemberType memberType() {
    return parts.readiness.memberType();
  }

  /// The present status. On the loop.
  public NodeStatus status() {
    var diagnostics = parts.maintenance.diagnostics();
    return diagnostics
        .status(parts.events.leadership(), parts.readiness.memberType(), parts.repair.problems())
        .with(conditions());
  }

  /// On the leader: whether `member` has recently taken an election timeout to store entries. On
  /// the loop.
  public boolean hasSlowFollower(long member) {
    return replica().progress().isSlow(member);
  }

  /// The problems of this replica and its node. On the loop.
  public List<MemberCondition> conditions() {
    return parts.conditions.list();
  }

  @Override
  public Header header(long revision) {
    return context.headers().of(revision);
  }

  @Override
  public void hash(Reply<Answer<Integer>> reply) {
    maintain(reply, parts.maintenance.diagnostics()::hash);
  }

  @Override
  public void hashKeyspace(long revision, Reply<Answer<KeyspaceHash>> reply) {
    maintain(reply, own -> parts.maintenance.diagnostics().hashKeyspace(revision, own));
  }

  @Override
  public void defragment(Reply<Boolean> reply) {
    maintain(reply, parts.maintenance.space()::defragment);
  }

  /// Only the root of the default keyspace is the operator. A tenant's scans count as its calls.
  private <T> void maintain(Reply<T> reply, Consumer<Reply<T>> request) {
    if (id() == ShardMap.DEFAULT_SHARD) {
      loop.post(() -> request.accept(reply));
    } else {
      context
          .dispatcher()
          .start(reply, caller -> parts.limits.withSlot(CallCost.GET, caller, request));
    }
  }

  @Override
  public long deletedCreateRevision() {
    return stateMachine().store().deletedCreateRevision();
  }

  @Override
  public long quotaBytes() {
    return parts.maintenance.quota().quotaBytes();
  }

  @Override
  public void moveLeader(long target, Reply<Header> reply) {
    context
        .dispatcher()
        .start(
            reply,
            caller -> {
              var done =
                  RequestStep.<Boolean>of(caller, _ -> caller.done(context.headers().latest()));
              parts.leases.beforeDeparture(() -> parts.leadershipTransfer.start(target, done));
            });
  }

  /// Follows the datacenters in `map`.
  void locate(ShardMap map) {
    parts.members.maintenance().locate(map);
  }

  void place(List<Long> nodes, ShardStateMachine cluster) {
    parts.members.maintenance().place(nodes, cluster::departs);
  }

  /// Runs `task` when all writes acknowledged before the call are applied here. On the loop.
  void await(Reply<?> request, Runnable task) {
    context.reads().await(request, task);
  }

  /// Sends `command` through the log if the cluster may use its feature. `settled` runs after its
  /// application here. On the loop.
  public void submit(
      Command.TableChange command, Runnable settled, Consumer<ConcordException> failed) {
    whenAllowed(command, () -> context.writes().submit(command, settled, failed), failed);
  }

  /// Proposes `command` if the cluster may use its feature. It fails unless this member leads, and
  /// never reaches a later leader.
  void submitAsLeader(
      Command.TableChange command, Runnable settled, Consumer<ConcordException> failed) {
    whenAllowed(command, () -> context.writes().submitAsLeader(command, settled, failed), failed);
  }

  private void whenAllowed(
      Command.TableChange command, Runnable send, Consumer<ConcordException> failed) {
    levels.await(command.kind().feature(), send, failed);
  }

  /// The steps of transactions that this node proposes as the leader. On the loop.
  public TransactionSteps steps() {
    return context.writes().steps();
  }

  /// Transfers leadership if possible, and then runs `then`. On the loop.
  void leaveLeadership(Runnable then) {
    parts.leases.beforeDeparture(() -> parts.leadershipTransfer.away(then));
  }

  @Override
  public void observeLeader(Consumer<Boolean> observer) {
    loop.post(() -> parts.leadershipTransfer.observe(observer));
  }

  /// Reports the id of the leader on the loop, now and after each change. The id is 0 if no leader
  /// is known.
  public void observeLeaderId(LongConsumer observer) {
    loop.post(() -> parts.readiness.observeLeaderId(observer));
  }

  @Override
  public void observeFollowing(Consumer<Boolean> observer) {
    loop.post(() -> parts.conditions.observeFollowing(observer));
  }

  /// Reports whether this replica leads, or follows a leader without a stall: now and at each
  /// change, until `owner` ends.
  public void observeFollowing(Lifetime owner, Consumer<Boolean> observer) {
    loop.post(() -> parts.conditions.observeFollowing(owner, observer));
  }

  @Override
  public void observeMemberType(Consumer<MemberType> observer) {
    loop.post(() -> parts.readiness.observeMemberType(observer));
  }

  /// Reports the ids of the cluster on the loop, now and after each change. Only the default shard
  /// has them.
  public void observeHistories(Consumer<HistoryIds> observer) {
    loop.post(() -> stateMachine().tables().histories().observe(observer));
  }

  /// Reports the newest finalized feature on the loop, now and after each change. Only the default
  /// shard has it.
  public void observeFinalized(Consumer<ClusterFeature> observer) {
    loop.post(() -> stateMachine().tables().observeFinalized(observer));
  }

  /// Runs `task` once a leader is known and, in the default shard, this node has published itself.
  public void whenReady(Runnable task) {
    loop.post(() -> parts.readiness.whenReady(task));
  }

  /// Handles a frame from another node if it is about a request. On the loop.
  void receive(long from, Frame frame) {
    parts.components.receive(from, frame);
  }

  /// Whether the Raft group is quiesced and nothing waits for the periodic work.
  public boolean isIdle() {
    return id() != ShardMap.DEFAULT_SHARD
        && replica().quiesced()
        && parts.members.maintenance().isSettled()
        && !isAwaited();
  }

  /// Whether requests, leases or the publication of this member wait for the periodic work.
  boolean isAwaited() {
    return parts.components.isAwaited();
  }

  /// Does the periodic work: retries, timeouts, expiry and maintenance. On the loop.
  void sweep() {
    parts.components.sweep();
  }

  /// Fails all waiting requests, refuses new ones, and cancels the timers. On the loop.
  void stop() {
    parts.events.stop();
    parts.components.stop();
    env.loop().end();
  }

  /// Closes the state, after [#stop] and after the host of the replica is closed. The log has all
  /// data that is not durable. A flush here would make this replica's files differ.
  void close() {
    stateMachine().close();
  }
}

package io.concordkv.node;

import io.concordkv.base.ByteReader;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.env.Env;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.browse.BrowsePage;
import io.concordkv.mvcc.browse.BrowseQuery;
import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.access.AccessControl;
import io.concordkv.node.access.CallerGuard;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.api.NodeBacklog;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.NodeStatus;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.api.WatchHandle;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.leases.LeaseExpiry;
import io.concordkv.node.leases.LeaseGrants;
import io.concordkv.node.leases.LeaseQueries;
import io.concordkv.node.leases.LeaseRequests;
import io.concordkv.node.maintenance.ClusterAlarms;
import io.concordkv.node.maintenance.CorruptionRepair;
import io.concordkv.node.maintenance.EtcdSnapshots;
import io.concordkv.node.maintenance.MemberComparison;
import io.concordkv.node.maintenance.NodeDiagnostics;
import io.concordkv.node.maintenance.NodeSnapshots;
import io.concordkv.node.maintenance.ReplicatedMaintenance;
import io.concordkv.node.maintenance.StorageQuota;
import io.concordkv.node.members.ClusterMembership;
import io.concordkv.node.members.MemberChanges;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.members.MembershipMaintenance;
import io.concordkv.node.requests.CompactionWaiters;
import io.concordkv.node.requests.KeyspaceReads;
import io.concordkv.node.requests.KeyspaceRequests;
import io.concordkv.node.requests.KeyspaceWrites;
import io.concordkv.node.requests.LeaderProposals;
import io.concordkv.node.requests.LinearizableReads;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.requests.ReadAdmission;
import io.concordkv.node.requests.RequestDispatcher;
import io.concordkv.node.requests.RequestGuard;
import io.concordkv.node.requests.ResponseHeaders;
import io.concordkv.node.requests.TransactionSteps;
import io.concordkv.node.requests.WatchStreams;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.Replica;
import io.concordkv.replica.ReplicaHost;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.util.List;
import java.util.function.Consumer;

/// One shard on this node, and everything that serves it: its replica in the Raft group, the state
/// machine, the requests that wait, watches, leases, members and maintenance.
///
/// The path of a write:
/// 1. [KeyspaceRequests] brings the request to the loop.
/// 2. [PendingWrites] sends the command to the leader, which proposes it ([LeaderProposals]).
/// 3. Raft commits the entry, and the [ShardStateMachine] of each member applies it.
/// 4. The reply receives the result of this member.
///
/// Each keyspace has a shard with revisions, leases, watches, users and alarms of its own.
///
/// Life: [HostedShards] creates the shard on the loop, and calls [#sweep] several times a second.
/// At the end it calls [#stop], closes the replica, and then calls [#close].
///
/// Invariants:
/// - Any thread may call the request methods. They return at once. Replies run on the loop and must
///   not block.
/// - A write with an unknown outcome fails with a timeout. The shard never sends it again.
public final class HostedShard implements EtcdStore {
  private final Env env;
  private final ShardSite site;
  private final MemberIdentity identity;
  private final MemberDialer dialer;
  private final RequestDispatcher requests;
  private final ShardStateMachine stateMachine;
  private final Replica replica;
  private final ResponseHeaders headers;
  private final PendingWrites writes;
  private final LinearizableReads reads;
  private final AccessControl access;
  private final RequestGuard guard;
  private final UserAccounts accounts;
  private final KeyspaceReads keyspaceReads;
  private final KeyspaceRequests keyspace;
  private final CompactionWaiters compactionWaiters;
  private final WatchStreams watchStreams;
  private final LeaseQueries leaseQueries;
  private final LeaseExpiry leaseExpiry;
  private final LeaseRequests leases;
  final MemberChanges changes;
  private final ClusterMembership membership;
  private final MembershipMaintenance members;
  private final LeadershipTransfer leadershipTransfer;
  private final ReadinessListeners readiness;
  final ReplicatedMaintenance maintenance;
  private final CorruptionRepair corruptionRepair;
  private final NodeDiagnostics diagnostics;
  private final NodeSnapshots snapshots;
  private final EtcdSnapshots etcdSnapshots;
  final StorageQuota quota;
  private final MemberComparison comparison;
  private final ClusterAlarms alarms;
  private KnownLeader leadership = KnownLeader.UNKNOWN;
  private boolean stopped;

  /// Opens or creates the replica of the shard and starts it. Blocks. Called on the loop.
  ///
  /// Fails with a [CorruptionError] if the state is damaged and no other member has a copy.
  ///
  /// @param engine opens the engine of the state
  HostedShard(
      Env env,
      NodeConfig config,
      Bootstrap bootstrap,
      ShardSite site,
      ShardEngines engine,
      MemberIdentity identity,
      ReplicaHost host,
      Transport transport,
      MemberDialer dialer) {
    this.env = env;
    this.site = site;
    this.identity = identity;
    this.dialer = dialer;
    var clock = env.clock();
    var limits = config.background();
    long group = site.id();
    var start = new SnapshotMark(LogPosition.START, site.first().next());
    var events = new ShardEvents(env.loop(), this::tellMembers, this::tellReady, this::lead);
    var stored = StoredShard.open(env, config, host, site, engine, start, events);
    stateMachine = stored.shard();
    if (site.isDefault() && stateMachine.wasReleased(identity.member())) {
      throw identity.removed();
    }
    replica = host.start(config.replica(identity.member(), group, site.first()), stateMachine);
    // A random start: late answers to requests of an earlier process match no request of this one.
    long life = new ByteReader(Bytes.wrap(env.entropy(8))).u64();
    var firstRequest = new RequestId(identity.member(), life, life);
    var store = stateMachine.store();
    requests = new RequestDispatcher(env.loop());
    headers = new ResponseHeaders(identity.cluster(), identity.member(), store, this::term);
    readiness = new ReadinessListeners(site.firstType());
    changes =
        new MemberChanges(
            clock, config.members(), stateMachine, replica, transport, !site.isDefault());
    var proposals = new LeaderProposals(config, replica, changes::propose, changes.fence());
    writes = new PendingWrites(config, clock, group, firstRequest, proposals, transport);
    events.connect(writes, found -> damage().stateDamaged(found));
    writes.follow(stateMachine);
    reads = new LinearizableReads(config, env, replica);
    access = new AccessControl(requests, stateMachine, reads);
    guard = new CallerGuard(access, stateMachine);
    var admission = new ReadAdmission(replica, reads, this::isWitness);
    corruptionRepair =
        new CorruptionRepair(
            env, limits, host, replica, stored.engine(), site.isDefault(), stored.discarded());
    var scans = corruptionRepair.scans();
    keyspaceReads =
        new KeyspaceReads(env, config, site.keyspace(), stateMachine, damage()::stateDamaged);
    quota = new StorageQuota(scans, identity.member(), limits.quotaBytes(), stateMachine, writes);
    accounts =
        new UserAccounts(requests, access, stateMachine, reads, writes, quota, headers::latest);
    var keyspaceWrites =
        new KeyspaceWrites(
            config.mvcc(), store, keyspaceReads.answers(), writes, quota, this::isWitness);
    compactionWaiters = new CompactionWaiters(config, clock, stateMachine);
    keyspace =
        new KeyspaceRequests(
            requests, admission, guard, keyspaceReads, keyspaceWrites, compactionWaiters, headers);
    watchStreams = new WatchStreams(env.loop(), stateMachine.watches());
    leaseQueries =
        new LeaseQueries(config, env, group, life, stateMachine, replica, transport, writes);
    leaseExpiry = new LeaseExpiry(env, stateMachine.lessor(), writes);
    var grants = new LeaseGrants(env, config, store, writes, quota);
    leases = new LeaseRequests(requests, admission, guard, grants, leaseQueries, headers);

    members =
        new MembershipMaintenance(
            env, group, stateMachine, replica, writes, transport, identity, bootstrap);
    membership =
        new ClusterMembership(env, requests, stateMachine, reads, writes, () -> headers.of(0));
    leadershipTransfer = new LeadershipTransfer(clock, config, replica);

    maintenance = new ReplicatedMaintenance(env, limits, stateMachine, writes, this::isWitness);
    alarms = new ClusterAlarms(requests, stateMachine, admission, writes, headers);
    diagnostics = new NodeDiagnostics(scans, stateMachine, replica, quota, headers);
    snapshots = new NodeSnapshots(env, site.directory(), stateMachine, replica, this::isWitness);
    comparison =
        new MemberComparison(
            scans, limits.comparison(), group, identity.member(), stateMachine, writes, transport);
    etcdSnapshots = new EtcdSnapshots(scans, stateMachine, replica, this::isWitness);
    tellMembers();
  }

  /// The id of the shard and of its Raft group.
  public long id() {
    return site.id();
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
    keyspace.write(mutation, reply);
  }

  @Override
  public void readSerializable(Operation.GuardedCommit commit, Reply<Answer<Result>> reply) {
    keyspace.readSerializable(commit, reply);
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
    return membership;
  }

  @Override
  public ClusterAlarms alarms() {
    return alarms;
  }

  /// Snapshots of the local state, in directories.
  public NodeSnapshots snapshots() {
    return snapshots;
  }

  @Override
  public EtcdSnapshots etcdSnapshots() {
    return etcdSnapshots;
  }

  @Override
  public WatchHandle watch(WatchSink sink, Caller caller) {
    return watchStreams.open(sink, span -> guard.watchRefusal(span, caller));
  }

  @Override
  public AccessControl access() {
    return access;
  }

  @Override
  public UserAccounts accounts() {
    return accounts;
  }

  public ShardStateMachine stateMachine() {
    return stateMachine;
  }

  public Replica replica() {
    return replica;
  }

  /// The term of the last known leader.
  public long term() {
    return leadership.term();
  }

  public NodeBacklog backlog() {
    return new NodeBacklog(
        writes.size(), writes.unsent(), reads.size(), leaseQueries.size(), replica.backlog());
  }

  @Override
  public void status(Reply<Answer<NodeStatus>> reply) {
    env.loop().post(() -> headers.answer(reply, status()));
  }

  /// The present status. On the loop.
  public NodeStatus status() {
    return diagnostics.status(leadership, readiness.memberType(), corruptionRepair.problems());
  }

  @Override
  public Header header(long revision) {
    return headers.of(revision);
  }

  @Override
  public void hash(Reply<Answer<Integer>> reply) {
    env.loop().post(() -> diagnostics.hash(reply));
  }

  @Override
  public void hashKeyspace(long revision, Reply<Answer<KeyspaceHash>> reply) {
    env.loop().post(() -> diagnostics.hashKeyspace(revision, reply));
  }

  @Override
  public long quotaBytes() {
    return quota.quotaBytes();
  }

  @Override
  public void moveLeader(long target, Reply<Header> reply) {
    requests.start(
        reply,
        caller ->
            leadershipTransfer.start(
                target, RequestStep.of(caller, _ -> caller.done(headers.latest()))));
  }

  void place(List<Long> nodes, ShardStateMachine cluster) {
    members.place(nodes, cluster::departs);
  }

  /// Runs `task` when all writes acknowledged before the call are applied here. On the loop.
  void await(Reply<?> request, Runnable task) {
    reads.await(request, task);
  }

  /// Sends a command without a result through the log. On the loop.
  void submit(Command command, Runnable settled, Consumer<ConcordException> failed) {
    writes.submit(command, settled, failed);
  }

  /// The steps of transactions that this node proposes as the leader. On the loop.
  public TransactionSteps steps() {
    return writes.steps();
  }

  /// Transfers leadership if possible, and then runs `then`. On the loop.
  void leaveLeadership(Runnable then) {
    leadershipTransfer.away(then);
  }

  @Override
  public void observeLeader(Consumer<Boolean> observer) {
    env.loop().post(() -> leadershipTransfer.observe(observer));
  }

  @Override
  public void observeMemberType(Consumer<MemberType> observer) {
    env.loop().post(() -> readiness.observeMemberType(observer));
  }

  /// The damage of the stored data. On the loop.
  CorruptionRepair damage() {
    return corruptionRepair;
  }

  /// Runs `task` once a leader is known and, in the default shard, this node has published itself.
  public void whenReady(Runnable task) {
    env.loop()
        .post(() -> {
          readiness.whenReady(task);
          tellReady();
        });
  }

  /// Handles a frame from another node if it is about a request. On the loop.
  void receive(long from, Frame frame) {
    members.receive(from, frame);
    writes.receive(from, frame);
    leaseQueries.receive(from, frame);
    comparison.receive(from, frame);
  }

  /// Whether the Raft group is quiesced and nothing waits for the periodic work.
  public boolean isIdle() {
    return !site.isDefault() && replica.quiesced() && members.isSettled() && !isAwaited();
  }

  /// Whether requests, leases or the publication of this member wait for the periodic work.
  boolean isAwaited() {
    return writes.size() + reads.size() + leaseQueries.size() > 0
        || !members.isPublished()
        || (stateMachine.lessor().primary() && stateMachine.store().hasLeases());
  }

  /// Does the periodic work: retries, timeouts, expiry and maintenance. On the loop.
  void sweep() {
    writes.sweep();
    reads.sweep();
    keyspaceReads.sweep();
    leaseQueries.sweep();
    leaseExpiry.sweep();
    maintenance.sweep();
    quota.sweep();
    comparison.sweep();
    compactionWaiters.sweep();
    members.sweep();
    leadershipTransfer.sweep();
    changes.sweep();
    corruptionRepair.sweep();
    tellReady();
  }

  /// Fails all waiting requests and refuses new ones. On the loop.
  void stop() {
    stopped = true;
    watchStreams.close();
    writes.close();
    reads.close();
    keyspaceReads.close();
    leaseQueries.close();
    leadershipTransfer.close();
    corruptionRepair.close();
    snapshots.close();
    etcdSnapshots.close();
    quota.close();
    comparison.close();
    maintenance.close();
    compactionWaiters.close();
  }

  /// Closes the state, after [#stop] and after the host of the replica is closed. The log has all
  /// data that is not durable. A flush here would make this replica's files differ.
  void close() {
    stateMachine.close();
  }

  /// A witness has no data, so it can neither read nor see the result of a write.
  private boolean isWitness() {
    return readiness.memberType() == MemberType.WITNESS;
  }

  private void tellReady() {
    if (leadership.leader() != 0 && members.isPublished()) {
      readiness.ready();
    }
  }

  private void tellMembers() {
    var known = stateMachine.members();
    var current = known.isEmpty() && site.isDefault() ? identity.first() : known;
    dialer.members(current, stateMachine.releasedMembers());
    // A replica of a keyspace has no vote before its group adds it, and after its removal.
    var absent = site.isDefault() || known.isEmpty() ? readiness.memberType() : MemberType.LEARNER;
    readiness.follow(current, identity.member(), absent);
  }

  private void lead(KnownLeader now) {
    if (stopped) {
      return;
    }
    leadership = now;
    writes.lead(now);
    leaseQueries.lead(now);
    comparison.lead(now);
    leadershipTransfer.lead(now);
    members.lead(now);
    tellReady();
  }
}

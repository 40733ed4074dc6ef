package io.concordkv.node;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.LateBound;
import io.concordkv.node.access.AccessControl;
import io.concordkv.node.access.CallerGuard;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.copy.JournalKeeper;
import io.concordkv.node.health.ShardConditions;
import io.concordkv.node.keyed.KeyedWrites;
import io.concordkv.node.keyed.ResultRetention;
import io.concordkv.node.leases.ShardLeases;
import io.concordkv.node.limits.ShardAccount;
import io.concordkv.node.maintenance.CorruptionRepair;
import io.concordkv.node.maintenance.ShardMaintenance;
import io.concordkv.node.members.MemberChanges;
import io.concordkv.node.members.ShardMembers;
import io.concordkv.node.order.ShardHorizon;
import io.concordkv.node.placement.DepartureCheck;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.requests.KeyspaceReads;
import io.concordkv.node.requests.KeyspaceRequests;
import io.concordkv.node.requests.LeaderProposals;
import io.concordkv.node.requests.LinearizableReads;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.requests.ReadAdmission;
import io.concordkv.node.requests.RequestAdmission;
import io.concordkv.node.requests.RequestDispatcher;
import io.concordkv.node.requests.RequestGuard;
import io.concordkv.node.requests.ResponseHeaders;
import io.concordkv.node.requests.ShardComponents;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.requests.WatchStreams;
import io.concordkv.node.shard.NodeLinks;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.Replica;
import java.util.List;

/// Opens the state and the replica of a shard, and builds the components around them.
///
/// Leases, maintenance and members build their own components. The order of [#components] is the
/// order of their periodic work.
final class ShardAssembly {
  final ShardEvents events;
  final ShardContext context;
  final ShardComponents components = new ShardComponents();
  final ReadinessListeners readiness;
  final AccessControl access;
  final RequestGuard guard;
  final UserAccounts accounts;
  final RequestAdmission limits;
  final KeyspaceRequests keyspace;
  final KeyedWrites keyed;
  final ResultRetention retention;
  final WatchStreams watchStreams;
  final ShardLeases leases;
  final ShardMaintenance maintenance;
  final ShardMembers members;
  final LeadershipTransfer leadershipTransfer;
  final CorruptionRepair repair;
  final JournalKeeper journal;
  final ShardConditions conditions;

  /// The shard's account at the limits of the node. It measures the assembled shard, so
  /// [ShardLimits] sets it before the first entry is applied.
  final LateBound<ShardAccount> account = new LateBound<>("the account of a shard");

  /// Whether the shard belongs to a sharded keyspace.
  final boolean sharded;

  /// Opens or creates the replica and starts it. Blocks. Called on the loop.
  ///
  /// Fails with a [CorruptionError] if the state is damaged and no other member has a copy.
  ///
  /// @param env that of this replica, which owns its timers and jobs
  /// @param engine opens the engine of the state
  ShardAssembly(
      NodeContext node,
      Env env,
      NodeConfig config,
      ShardSite site,
      ShardEngines engine,
      ShardEvents.Observer observer) {

    var identity = node.identity();
    readiness = new ReadinessListeners(site.firstType(), this::mayBeReady);
    var targets = new LateBound<ShardEvents.Targets>("the receivers of a shard's events");
    events =
        new ShardEvents(env.loop(), site, identity, readiness, observer, components, targets::get);
    var late = node.late();
    var start = new SnapshotMark(LogPosition.START, site.first().next());
    var stored =
        StoredShard.open(env, config, node, site, engine, start, events, links(node, site));
    var state = stored.shard();
    if (site.isDefault() && state.wasReleased(identity.member())) {
      state.close();
      throw identity.removed();
    }
    if (isOrdered(node, site)) {
      state.store().joinOrder();
    }
    var replica =
        node.host().start(env, config.replica(identity.member(), site.id(), site.first()), state);
    // A random start: late responses to requests of an earlier process match no request of this
    // one.
    long life = new ByteReader(Bytes.wrap(env.entropy(8))).u64();
    // Only the members of the default shard leave the cluster.
    DepartureCheck departures =
        site.isDefault()
            ? (leaving, replaced) -> late.control.get().departureRefusal(leaving, replaced)
            : DepartureCheck.NONE;
    var changes =
        new MemberChanges(
            env.clock(),
            config.members(),
            state,
            replica,
            node.transport(),
            !site.isDefault(),
            departures);
    context = context(node, env, config, site, state, replica, changes, life);
    var dispatcher = context.dispatcher();
    var headers = context.headers();
    var writes = context.writes();
    var reads = context.reads();

    repair =
        new CorruptionRepair(
            env,
            config.background(),
            node.host().log(),
            replica,
            stored.engine(),
            site.isDefault(),
            stored.discarded(),
            node.disk()::hasLostFiles);
    var keyspaceReads = new KeyspaceReads(env, config, site.keyspace(), state, repair::readFailed);
    maintenance =
        new ShardMaintenance(
            context,
            site.directory(),
            repair.scans(),
            node.host().log(),
            keyspaceReads,
            () -> declarations(node, site.id()),
            account::get,
            () -> node.levels().isFinalized(ClusterFeature.REVISION_AGES));
    var quota = maintenance.quota();
    var clusterAccess = site.isDefault() ? null : node.defaultShard().get().access();
    access =
        new AccessControl(
            dispatcher,
            state,
            reads,
            site.keyspace(),
            clusterAccess,
            env.clock(),
            () -> late.clocks.get().latestMillis());
    var owner =
        site.isDefault()
            ? null
            : node.defaultShard().get().stateMachine().shardMap().keyspace(site.keyspace());
    guard =
        owner != null && owner.isSharded()
            ? new CallerGuard(node.defaultShard().get().access(), state, () -> name(node, owner))
            : new CallerGuard(access, state);
    accounts = new UserAccounts(dispatcher, access, state, reads, writes, quota, headers::latest);
    var queue =
        node.admission()
            .open(site.keyspace(), () -> replica.applyLag() > 0 || keyspaceReads.fillsWorkers());
    limits = new RequestAdmission(context, queue, quota, keyspaceReads.answers());
    sharded = owner != null && owner.isSharded();
    retention =
        new ResultRetention(
            context,
            node.results(),
            quota::memoryRoomBytes,
            node.levels(),
            () -> node.defaultShard().get().parts.context.reads(),
            () -> settings(node, site.keyspace()).idempotencyRetention());
    keyed =
        new KeyedWrites(
            context,
            node.levels(),
            guard,
            limits,
            keyspaceReads,
            retention,
            () -> node.defaultShard().get().parts.keyed,
            sharded,
            repair::stateDamaged);
    var keyReads = state.store().isOrdered() ? orderedReads(node, site) : reads;
    keyspace =
        new KeyspaceRequests(
            dispatcher,
            admission(replica, state, keyReads),
            guard,
            keyspaceReads,
            limits,
            maintenance.compactionWaiters(),
            headers,
            keyed);
    watchStreams =
        new WatchStreams(
            env.loop(),
            state.watches(),
            // The replica of an idle shard learns of new revisions only from the sequencer.
            state.store().isOrdered()
                ? then -> keyReads.await(Reply.from(_ -> {}, _ -> then.run()), then)
                : Runnable::run);
    var homes = sharded ? node.leases().homesOf(site.id()) : null;
    leases = new ShardLeases(context, life, guard, limits, quota, homes);
    if (sharded) {
      var split = state.tables().split();
      split.observe(() -> {
        if (!split.serves()) {
          watchStreams.reportProgress();
        }
      });
    }
    members =
        new ShardMembers(
            context,
            changes,
            identity,
            node.bootstrap(),
            member -> site.isDefault() ? late.control.get().strandedKeyspaces(member) : List.of());
    leadershipTransfer = new LeadershipTransfer(env.clock(), config, site.id(), replica);

    components.add(List.of(limits, watchStreams, writes, reads, keyspaceReads));
    components.add(leases.components());
    components.add(maintenance.components());
    components.add(members.components());
    components.add(List.of(leadershipTransfer, repair, readiness));
    journal = new JournalKeeper(context, quota, repair::stateDamaged);
    conditions =
        new ShardConditions(
            context, node.disk(), () -> node.limits().diskCondition(site.keyspace()));
    components.add(List.of(journal, conditions, retention, new FirstRevisionBump(context)));
    targets.set(new ShardEvents.Targets(state, writes, repair::stateDamaged));
    events.membersChanged();
  }

  private static boolean isOrdered(NodeContext node, ShardSite site) {
    var sequencer =
        site.isDefault()
            ? null
            : node.defaultShard().get().stateMachine().shardMap().sequencerOf(site.keyspace());
    return sequencer != null && sequencer.id() != site.id();
  }

  /// Builds the path of linearizable reads of keys that the keyspace's sequencer confirms.
  private LinearizableReads orderedReads(NodeContext node, ShardSite site) {
    var horizon = new ShardHorizon(context, node.order(), site.keyspace());
    var reads = new LinearizableReads(context.config(), context.env(), horizon);
    components.add(List.of(reads, horizon));
    return reads;
  }

  private ReadAdmission admission(
      Replica replica, ShardStateMachine state, LinearizableReads reads) {
    return new ReadAdmission(replica, reads, readiness::isWitness, state.tables().split()::serves);
  }

  private NodeLinks links(NodeContext node, ShardSite site) {
    var late = node.late();
    return new NodeLinks(
        () -> late.clusterRefusal.get().get(),
        (read, startMillis, spans) ->
            late.transactions.get().requestBarrier(site.id(), read, startMillis, spans),
        account::get,
        node.limits().hashing(site.keyspace()));
  }

  /// Builds the paths of writes and linearizable reads, which all components use.
  private ShardContext context(
      NodeContext node,
      Env env,
      NodeConfig config,
      ShardSite site,
      ShardStateMachine state,
      Replica replica,
      MemberChanges changes,
      long life) {

    long self = node.identity().member();
    long group = site.id();
    var revisions = node.order().source(site.keyspace(), group);
    var proposals =
        new LeaderProposals(
            config, replica, changes::propose, changes.fence(), state.store(), revisions);
    var first = new RequestId(self, life, life);
    var writes =
        new PendingWrites(
            config,
            env.clock(),
            group,
            first,
            proposals,
            node.transport(),
            state,
            node.disk()::refusal);
    var reads = new LinearizableReads(config, env, replica::readIndex);
    return new ShardContext(
        env,
        config,
        group,
        self,
        state,
        replica,
        node.transport(),
        new RequestDispatcher(env.loop()),
        new ResponseHeaders(
            node.identity().cluster(), self, state.store(), () -> events.leadership().term()),
        writes,
        reads,
        admission(replica, state, reads),
        readiness::isWitness);
  }

  private boolean mayBeReady() {
    return members.maintenance().isPublished() && !context.state().journal().awaitsFirstBump();
  }

  /// The present name of a keyspace; after its drop, one in which no role has a permission.
  private static String name(NodeContext node, KeyspaceDescriptor keyspace) {
    var now = node.defaultShard().get().stateMachine().shardMap().keyspace(keyspace.id());
    return now == null ? "~dropped" : now.name();
  }

  private static List<Declaration> declarations(NodeContext node, long shard) {
    var map = node.defaultShard().get().stateMachine().shardMap();
    var described = map.shard(shard);
    return described == null ? List.of() : map.declarations().of(described.keyspace());
  }

  private static KeyspaceSettings settings(NodeContext node, int id) {
    var keyspace = node.defaultShard().get().stateMachine().shardMap().keyspace(id);
    return keyspace == null ? KeyspaceSettings.DEFAULT : keyspace.settings();
  }
}

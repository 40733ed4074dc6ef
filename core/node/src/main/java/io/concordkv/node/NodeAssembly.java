package io.concordkv.node;

import static io.concordkv.node.protocol.NodeComponent.sweeping;

import io.concordkv.base.ConcordException;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.wiring.LateBound;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.control.BackupSchedules;
import io.concordkv.node.control.ClusterControl;
import io.concordkv.node.copy.CatalogGuard;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.copy.ClusterSource;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.copy.IdAssignment;
import io.concordkv.node.cut.ConsistentCuts;
import io.concordkv.node.health.ClockWatch;
import io.concordkv.node.health.ConditionLog;
import io.concordkv.node.health.DiskWatch;
import io.concordkv.node.health.WatchedEnv;
import io.concordkv.node.limits.NodeSizes;
import io.concordkv.node.maintenance.LogLossHorizon;
import io.concordkv.node.members.ClusterUpgrade;
import io.concordkv.node.members.MemberCalls;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.members.MemberIntroductions;
import io.concordkv.node.members.PeerFloor;
import io.concordkv.node.members.UserReplication;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.protocol.NodeComponents;
import io.concordkv.node.sharded.ShardSplits;
import io.concordkv.node.standby.ClusterPair;
import io.concordkv.node.transaction.LocalShard;
import io.concordkv.node.transaction.LostMapVersions;
import io.concordkv.node.transaction.TransactionDriver;
import io.concordkv.replica.ReplicaHost;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Builds and drives the parts that exist once for a node: the directory lock, the identity, the
/// transport, the [ReplicaHost] with its log, the [HostedShards], and the components around them.
///
/// The order of [#components] is the order in which they do their periodic work, and in which they
/// stop. On the loop.
final class NodeAssembly {
  private static final Duration SWEEP = Duration.ofMillis(100);

  /// The time that a stop waits for its sync of the log.
  private static final Duration LAST_SYNC = Duration.ofSeconds(1);

  final MemberIdentity identity;

  /// Whether this start has founded a cluster whose only member is this node.
  final boolean isNewSoleFounder;

  final HistoryRetention retention;
  final Transport transport;
  final ReplicaHost host;
  final ConditionLog conditionLog;
  final HostedShards shards;
  final ClusterControl control;
  final ShardSplits splits;
  final ClusterJournals journals;
  final ClusterUpgrade upgrade;
  final BackupSchedules backups;
  final ClockWatch clocks;
  final ClusterPair pair;
  final TransactionDriver transactions;
  final ConsistentCuts cuts;
  final MemberIntroductions introductions;
  final MemberCalls calls;
  final UserReplication users;
  final LateParts late = new LateParts();
  final List<Runnable> memberObservers = new ArrayList<>();
  private final DataDirectoryLock lock;
  private final HostedShard defaultShard;
  private final NodeComponents components = new NodeComponents();

  /// The shards that take part in the running round of periodic work. Idle shards skip most rounds.
  /// The list is empty between rounds, so it keeps no stopped shard reachable.
  private List<HostedShard> due = List.of();

  private boolean closed;

  /// Opens or creates the node in the files of `env` and starts it. Blocks.
  NodeAssembly(WatchedEnv env, NodeConfig given, Bootstrap bootstrap, MemberDialer dialer) {
    env.files().createDirectories("");
    lock = DataDirectoryLock.of(env.files());
    var config = NodeSizes.fit(given, env);
    retention = config.background().retention();
    boolean isNew = !MemberIdentity.isSettled(env.files());
    identity = MemberIdentity.settle(env, bootstrap);
    long self = identity.member();
    isNewSoleFounder = isNew && identity.founder() && identity.first().size() == 1;
    transport = new PeerFloor(dialer.dial(self, identity.cluster(), identity.directoryId()));
    host =
        ReplicaHost.open(env, transport, ShardSite.host(env.files(), config, self), this::receive);
    var disk = new DiskWatch(env, config, host);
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
              late,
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
    defaultShard = shards.defaultShard();
    transactions =
        new TransactionDriver(
            env,
            self,
            defaultShard.stateMachine()::shardMap,
            shards::local,
            transport,
            config.leaders(),
            shards.levels());
    late.transactions.set(transactions);
    cuts =
        new ConsistentCuts(
            env,
            self,
            transport,
            this::peerIds,
            defaultShard.stateMachine()::shardMap,
            shards::replica,
            config.leaders().maxRoundTrip());
    var access = new ShardControlAccess(shards, transactions::owedCommits);
    control =
        new ClusterControl(
            env,
            config,
            self,
            transport,
            access,
            shards.levels(),
            transactions,
            new CatalogGuard(defaultShard.stateMachine())::check);
    late.control.set(control);
    splits =
        new ShardSplits(
            env,
            config.members().splitBytes(),
            defaultShard.stateMachine()::shardMap,
            control.keyspaces(),
            shards::replica,
            () -> shards.levels().isFinalized(ClusterFeature.RESENT_OUTCOMES));
    clocks = new ClockWatch(env, transport, this::peerIds, this::hasRetention);
    late.clocks.set(clocks);
    users =
        new UserReplication(
            env, self, defaultShard.stateMachine(), defaultShard.replica(), transport);
    var copies =
        new CopyContext(
            env,
            self,
            identity.cluster(),
            access,
            control.keyspaces(),
            users,
            clocks::latestMillis);
    var latePair = new LateBound<ClusterPair>("the pair of clusters");
    journals =
        new ClusterJournals(
            copies, transport, shards::journal, () -> latePair.get().encodedStatus());
    var ids = new IdAssignment(copies, isNew && identity.founder());
    defaultShard.whenReady(ids::sweep);
    upgrade =
        new ClusterUpgrade(
            env,
            shards.levels(),
            defaultShard.stateMachine(),
            defaultShard.parts.context.writes(),
            () -> access.leadsCluster() && access.hasAppliedEarlierTerms());
    defaultShard.whenReady(upgrade::sweep);
    pair = new ClusterPair(journals);
    latePair.set(pair);
    late.clusterRefusal.set(pair::refusal);
    var lostVersions =
        new LostMapVersions(defaultShard.stateMachine()::shardMap, control.keyspaces()::change);
    backups =
        new BackupSchedules(
            env,
            identity.cluster(),
            access,
            reader -> new ClusterSource(journals, reader, BackupSchedules.READER_EXPIRY),
            clocks::retentionMillis);
    var lossHorizon =
        new LogLossHorizon(host.log(), defaultShard.replica(), defaultShard.stateMachine());
    introductions =
        new MemberIntroductions(env, self, defaultShard.stateMachine()::members, transport);
    calls =
        new MemberCalls(env, transport, defaultShard.stateMachine()::members, introductions::knows);

    components.add(List.of(disk, conditionLog, lossHorizon, introductions, calls, users));
    components.add(List.of(shards.admission(), sweeping(() -> due = shards.sweep())));
    components.add(
        List.of(
            sweeping(() -> lossHorizon.release(shards.hasFetchedMap(), shards.hasStartedAll()))));
    components.add(control.components());
    components.add(List.of(shards.order(), ids, cuts, upgrade, clocks, backups));
    components.add(List.of(sweeping(this::sweepSplits), splits));
    components.add(List.of(forDueShards(transactions::sweep), transactions));
    components.add(List.of(forDueShards(lostVersions::sweep)));
    components.add(List.of(sweeping(this::sweepJournals), journals, pair));
    env.loop().post(this::sweep);
  }

  private List<Long> peerIds() {
    return defaultShard.stateMachine().members().stream()
        .map(member -> member.id())
        .filter(id -> id != identity.member())
        .toList();
  }

  private boolean hasRetention() {
    return !backups.table().schedules().isEmpty()
        || !defaultShard
            .stateMachine()
            .shardMap()
            .declarations()
            .all(Declaration.Kind.SERIES)
            .isEmpty();
  }

  /// The problems of this node and its replicas: one of each kind, the most urgent one first.
  List<MemberCondition> conditions() {
    return Stream.concat(shards.conditions().stream(), clocks.condition().stream()).toList();
  }

  boolean isClosed() {
    return closed;
  }

  /// Makes the commit index durable for tools that read the log, and runs `then` once. It does not
  /// wait long for a disk that hangs.
  void syncLog(Scheduler loop, Runnable then) {
    if (closed || host.log().isHalted()) {
      then.run();
      return;
    }
    var late = loop.after(LAST_SYNC, then);
    host.log()
        .sync(() -> {
          late.cancel();
          loop.post(then);
        });
  }

  /// Stops the components, and then closes the parts that they use.
  void close() {
    if (closed) {
      return;
    }
    closed = true;
    components.stop();
    journals.close();
    shards.stop();
    host.close();
    shards.close();
    transport.close();
    lock.close();
  }

  private void receive(long from, Frame frame) {
    shards.soleVoters().observe(from, frame);
    if (!closed && !components.receive(from, frame)) {
      shards.receive(from, frame);
    }
  }

  private void sweep() {
    if (!closed) {
      components.sweep();
      due = List.of();
      host.afterTicks(SWEEP, this::sweep);
    }
  }

  private NodeComponent forDueShards(Consumer<LocalShard> work) {
    return sweeping(() -> due.forEach(shard -> work.accept(HostedShards.local(shard))));
  }

  private void sweepSplits() {
    due.stream()
        .filter(shard -> shard.parts.sharded)
        .forEach(shard -> splits.sweep(shard.parts.context));
  }

  private void sweepJournals() {
    due.forEach(shard -> journals.markShadow(shard.parts.journal));
    if (defaultShard.stateMachine().copies().isUsed()) {
      journals.sweep(due.stream().map(shard -> shard.parts.journal), shards.limits().isDiskTight());
    }
  }
}

package io.concordkv.node;

import io.concordkv.base.env.Env;
import io.concordkv.base.wrapper.ScopedEnv;
import io.concordkv.node.admission.FairAdmission;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.copy.JournalKeeper;
import io.concordkv.node.health.DiskWatch;
import io.concordkv.node.health.WatchedEnv;
import io.concordkv.node.keyed.ResultBudget;
import io.concordkv.node.limits.NodeLimits;
import io.concordkv.node.maintenance.SweepRounds;
import io.concordkv.node.members.FeatureLevels;
import io.concordkv.node.members.LogEvidence;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.order.RevisionOrder;
import io.concordkv.node.placement.LoadReport;
import io.concordkv.node.placement.ShardQuota;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.requests.NodeFrames;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.sharded.LocalReplica;
import io.concordkv.node.sharded.ShardedLeases;
import io.concordkv.node.table.Member;
import io.concordkv.node.transaction.LocalShard;
import io.concordkv.raft.RaftConfig;
import io.concordkv.replica.ReplicaHost;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The shards with a replica on this node: finds them, passes frames to them, and runs their
/// periodic work. [ShardMapFollower] adds and removes them. On the loop.
final class HostedShards {
  private final Env env;
  private final HostedShard defaultShard;
  private final FeatureLevels levels;
  private final ShardLimits limits;
  private final ShardedLeases leases;
  private final RevisionOrder order;
  private final ShardMapFollower follower;
  private final DroppedShardPurge purge;
  private final SoleVoterCheck soleVoters;
  private final TreeMap<Long, HostedShard> shards = new TreeMap<>();
  private final SweepRounds<HostedShard> rounds = new SweepRounds<>(DefaultShardPace::isIdle);
  private final DefaultShardPace pace = new DefaultShardPace();

  private final LateParts late;

  /// Whether the task that follows the shard map is posted.
  private boolean followPosted;

  private boolean closed;

  /// Opens the default shard and begins to open the others. Blocks.
  ///
  /// @param members gets the members of the cluster and the removed ones, now and at each change
  HostedShards(
      WatchedEnv env,
      NodeConfig config,
      Bootstrap bootstrap,
      MemberIdentity identity,
      ReplicaHost host,
      DiskWatch disk,
      Transport transport,
      LateParts late,
      BiConsumer<List<Member>, List<Long>> members) {
    this.env = env;
    this.late = late;
    LogEvidence.record(env.files());
    levels =
        new FeatureLevels(
            env.clock(),
            identity.member(),
            () -> defaultShard().parts.context,
            transport,
            config.members().autoFinalize(),
            identity.isFounderSinceFinalization());
    leases =
        new ShardedLeases(
            env,
            config,
            identity.member(),
            transport,
            () -> defaultShard().stateMachine(),
            this::replica);
    order =
        new RevisionOrder(
            env,
            config,
            identity.member(),
            transport,
            () -> defaultShard().stateMachine().shardMap(),
            this::context);
    var admission = new FairAdmission(env, config);
    limits =
        new ShardLimits(
            new NodeLimits(env, config, host), admission, config.background().quotaBytes());
    var node =
        new NodeContext(
            env,
            bootstrap,
            identity,
            host,
            disk,
            transport,
            levels,
            this::defaultShard,
            leases,
            order,
            admission,
            limits.node(),
            late,
            new ResultBudget(env.memory().totalBytes()));
    var site = ShardSite.ofDefault(identity);
    var scope = new ScopedEnv(env);
    var engine = ShardEngines.ofDefault(scope, site, config.lsm());
    defaultShard = new HostedShard(node, scope, config, site, engine, new ClusterEvents(members));

    limits.add(defaultShard, ShardMap.EMPTY);
    endTransactionsWith(defaultShard);
    shards.put(defaultShard.id(), defaultShard);
    wake(defaultShard.id());
    // This map is durable, so no restart can bring the dropped shards back.
    var durable = defaultShard.stateMachine().shardMap();
    purge = new DroppedShardPurge(host.log(), defaultShard);
    host.onWake(this::wake);
    soleVoters = new SoleVoterCheck(env, identity.member(), transport, defaultShard, this::delete);
    follower = new ShardMapFollower(node, config, this, limits);
    follower.discardLeftovers(durable);
    follower.follow();
  }

  /// Passes the events of the default shard to the node and to the [ShardMapFollower].
  private final class ClusterEvents implements ShardEvents.Observer {
    private final BiConsumer<List<Member>, List<Long>> observer;

    ClusterEvents(BiConsumer<List<Member>, List<Long>> observer) {
      this.observer = observer;
    }

    @Override
    public void membersChanged(List<Member> members, List<Long> removed) {
      observer.accept(members, removed);
      followSoon();
    }

    @Override
    public void shardMapChanged() {
      followSoon();
    }
  }

  /// Adds a replica that has just opened.
  void add(HostedShard shard) {
    soleVoters.opened(shard);
    endTransactionsWith(shard);
    shards.put(shard.id(), shard);
    wake(shard.id());
  }

  /// Takes a replica out, and returns it; null if there is none.
  @Nullable HostedShard remove(long id) {
    rounds.remove(id);
    soleVoters.removed(id);
    return shards.remove(id);
  }

  /// Includes the shard in the next round of the periodic work.
  void wake(long id) {
    var shard = shards.get(id);
    if (shard != null) {
      rounds.add(id, shard);
    }
  }

  private void endTransactionsWith(HostedShard shard) {
    shard.env.loop().onEnd(() -> late.transactions.get().stopped(shard.id()));
  }

  HostedShard defaultShard() {
    return defaultShard;
  }

  NodeLimits limits() {
    return limits.node();
  }

  FairAdmission admission() {
    return limits.admission();
  }

  ShardedLeases leases() {
    return leases;
  }

  /// The replica of a shard here, as splits and leases use it; null if there is none.
  @Nullable LocalReplica replica(long id) {
    var shard = shards.get(id);
    return shard == null ? null : shard.local();
  }

  RevisionOrder order() {
    return order;
  }

  private @Nullable ShardContext context(long id) {
    var shard = shards.get(id);
    return shard == null ? null : shard.parts.context;
  }

  private void delete(HostedShard shard) {
    follower.delete(shard);
  }

  SoleVoterCheck soleVoters() {
    return soleVoters;
  }

  FeatureLevels levels() {
    return levels;
  }

  @Nullable HostedShard get(long id) {
    return shards.get(id);
  }

  /// The replica of a shard here, as transactions use it; null if there is none.
  @Nullable LocalShard local(long id) {
    var shard = shards.get(id);
    return shard == null ? null : local(shard);
  }

  @Nullable JournalKeeper journal(long id) {
    var shard = shards.get(id);
    return shard == null ? null : shard.parts.journal;
  }

  static LocalShard local(HostedShard shard) {
    return new LocalShard(shard.id(), shard.steps(), shard.stateMachine().transactions());
  }

  /// Whether no replica of the shard map waits for its start.
  boolean hasStartedAll() {
    return follower.hasStartedAll();
  }

  /// Whether this node is a witness that has fetched a shard map.
  boolean hasFetchedMap() {
    return follower.hasFetchedMap();
  }

  /// All shards with a replica here, in order of id.
  Collection<HostedShard> all() {
    return Collections.unmodifiableCollection(shards.values());
  }

  /// The replicas that are here or have to be, for the placement.
  LoadReport report(ToLongFunction<LocalShard> commits) {
    var map = follower.map();
    var replicas = new ArrayList<LoadReport.Replica>();
    for (var shard : map.shards()) {
      var hosted = shards.get(shard.id());
      if (hosted != null) {
        replicas.add(ReplicaLoad.of(hosted, commits.applyAsLong(local(hosted))));
      } else if (follower.belongsHere(shard)) {
        replicas.add(
            new LoadReport.Replica(shard.id(), 0, false, 0, 0, 0, List.of(), ShardQuota.NONE, 0));
      }
    }
    return new LoadReport(map.version(), replicas, RaftConfig.HIGHEST_PRIORITY, List.of());
  }

  /// The stalls of the replicas and the condition of the disk space: one of each kind, the most
  /// urgent one first.
  List<MemberCondition> conditions() {
    var stalls =
        shards.values().stream()
            .filter(shard -> shard == defaultShard || !shard.replica().quiesced())
            .map(shard -> shard.parts.conditions.stall());
    var byKind = new TreeMap<MemberCondition.Kind, MemberCondition>();
    Stream.concat(stalls, Stream.ofNullable(limits().diskCondition()))
        .filter(Objects::nonNull)
        .forEach(each -> byKind.putIfAbsent(each.kind(), each));
    return List.copyOf(byKind.values());
  }

  void followAsWitness(ShardMap map) {
    follower.followAsWitness(map);
  }

  /// Reports the shard map to `observer`, now and after each change of the map or of the replicas
  /// here.
  void observe(Consumer<ShardMap> observer) {
    follower.observe(observer);
  }

  void receive(long from, Frame frame) {
    var shard = shards.get(frame.group());
    if (FrameKind.REMOVE_REPLICA.matches(frame)) {
      follower.removalAsked(from, frame.group(), NodeFrames.readRemoveReplica(frame.payload()));
    } else if (FrameKind.LEVEL.matches(frame)) {
      levels.receive(from, NodeFrames.readFeatureLevel(frame.payload()));
    } else if (FrameKind.LEASE_CALL.matches(frame) || FrameKind.LEASE_RESULT.matches(frame)) {
      leases.receive(from, frame);
    } else if (shard != null) {
      shard.receive(from, frame);
    }
  }

  /// Does the periodic work, and returns the shards that were due.
  List<HostedShard> sweep() {
    if (pace.isDue(defaultShard)) {
      rounds.add(defaultShard.id(), defaultShard);
    }
    var due = rounds.next();
    due.forEach(HostedShard::sweep);
    soleVoters.sweep(due);
    follower.sweep();
    purge.sweep();
    levels.sweep();
    leases.sweep();
    limits().sweep();
    return due;
  }

  /// Transfers the leadership of all shards if possible, and then runs `then`.
  void leaveLeadership(Runnable then) {
    var left = new ArrayList<>(shards.values());
    for (var shard : List.copyOf(left)) {
      shard.leaveLeadership(() -> {
        if (left.remove(shard) && left.isEmpty()) {
          then.run();
        }
      });
    }
  }

  /// Fails the waiting requests of all shards, refuses new ones, and opens no further replica.
  void stop() {
    closed = true;
    follower.stop();
    levels.close();
    leases.close();
    limits().close();
    shards.values().forEach(HostedShard::stop);
  }

  /// Closes the states of all shards, after [#stop] and after the host of the replicas is closed.
  void close() {
    shards.values().forEach(HostedShard::close);
  }

  /// Follows the map and the finalization after all events that arrived together.
  private void followSoon() {
    if (!followPosted) {
      followPosted = true;
      env.loop()
          .post(() -> {
            followPosted = false;
            if (!closed) {
              follower.follow();
              levels.release();
            }
          });
    }
  }
}

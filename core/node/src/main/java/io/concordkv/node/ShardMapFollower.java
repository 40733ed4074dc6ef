package io.concordkv.node;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.base.wrapper.ScopedEnv;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.members.JoiningReplicas;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.requests.NodeFrames;
import io.concordkv.replica.ReplicaHost;
import io.concordkv.transport.Transport;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Starts and removes the replicas on this node as the shard map says. On the loop.
///
/// The shard map is part of the default shard, so that shard starts first and never stops. The
/// other shards follow within one sweep after a change of the map is applied here. The first
/// matching row decides how a replica starts:
///
/// | log of the shard | tombstone | action |
/// |---|---|---|
/// | exists | older than the log, or none | restart from the log |
/// | none | none, and the node is a founder | found the group, with the same first entry on each |
/// | none | any | join: the leader sends everything |
///
/// Two quorums can never form: any majority of new founders shares a node with the majority that
/// made progress, and this node has a log or a tombstone.
///
/// A removal writes the tombstone first and then deletes the state. A start without a log therefore
/// deletes what an interrupted removal left.
final class ShardMapFollower {
  /// The number of shards that workers open at a time. Each waits for several syncs.
  private static final int MAX_OPENING = 16;

  /// The number of sweeps after the start in which the other shards wait for a leader of the
  /// default shard. Their opening takes all processor time, and most clients need the default
  /// shard.
  private static final int MAX_WAITING_SWEEPS = 20;

  private static final long LINGER_NANOS = 3_000_000_000L;

  private final NodeContext node;
  private final Env env;
  private final NodeConfig config;
  private final MemberIdentity identity;
  private final ReplicaHost host;
  private final Transport transport;
  private final HostedShards shards;
  private final HostedShard defaultShard;
  private final ShardLimits limits;

  /// Shards whose replicas here open next, in this order.
  private final LinkedHashSet<Long> unopened = new LinkedHashSet<>();

  /// Shards that a worker opens.
  private final TreeSet<Long> opening = new TreeSet<>();

  /// Removed replicas whose state a worker deletes.
  private final TreeSet<Long> discarding = new TreeSet<>();

  /// When the replicas of split shards are removed.
  private final TreeMap<Long, Long> lingeringUntilNanos = new TreeMap<>();

  private final ShardMapObservers observers;

  /// The shard map that the replicas follow.
  private ShardMap map = ShardMap.EMPTY;

  /// The map that a witness has fetched; null on other members.
  private @Nullable ShardMap fetched;

  /// Whether a replica may have to start or stop although the map is the same.
  private boolean unsettled;

  /// The sweeps since the start, up to [#MAX_WAITING_SWEEPS]. Until then, replicas wait for a
  /// leader of `default`.
  private int sweeps;

  private boolean closed;

  ShardMapFollower(NodeContext node, NodeConfig config, HostedShards shards, ShardLimits limits) {
    this.node = node;
    this.config = config;
    this.shards = shards;
    this.limits = limits;
    env = node.env();
    identity = node.identity();
    host = node.host();
    transport = node.transport();
    defaultShard = shards.defaultShard();
    observers = new ShardMapObservers(env.loop());
  }

  /// The map that the replicas follow.
  ShardMap map() {
    return map;
  }

  /// Reports the map to `observer`, now and after each change of the map or of the replicas here.
  void observe(Consumer<ShardMap> observer) {
    observers.add(observer, published());
  }

  void sweep() {
    sweeps = Math.min(sweeps + 1, MAX_WAITING_SWEEPS);
    follow();
    openNext();
  }

  /// Whether no replica of [#map] waits for its start.
  boolean hasStartedAll() {
    return unopened.isEmpty() && opening.isEmpty();
  }

  boolean hasFetchedMap() {
    return fetched != null;
  }

  /// No replica opens any more.
  void stop() {
    closed = true;
    observers.close();
  }

  void followAsWitness(ShardMap newer) {
    fetched = newer;
    follow();
  }

  /// The map for observers. A witness has no users, so its server must not learn of keyspaces. It
  /// gets only the names of the certificates of tenants.
  private ShardMap published() {
    return fetched == null ? map : ShardMap.of(map.bindings().claims());
  }

  private boolean isPlaced(ShardDescriptor shard) {
    return map.sites().voters(shard.placement()).contains(identity.member());
  }

  /// Starts and stops replicas if the shard map has changed.
  void follow() {
    var now = fetched != null ? fetched : defaultShard.stateMachine().shardMap();
    boolean changed = !now.equals(map);
    if (!changed && !unsettled) {
      return;
    }
    map = now;
    unsettled = false;
    defaultShard.locate(map);
    for (var shard : List.copyOf(shards.all())) {
      if (!shard.equals(defaultShard)) {
        place(shard);
      }
    }
    for (long group : host.log().unstarted()) {
      if (map.wasDropped(group) && !isBusy(group)) {
        remove(group, 1, () -> {});
      }
    }
    unopened.clear();
    Stream.concat(map.shards().stream(), map.reserved().stream())
        .filter(this::isMissing)
        .forEach(shard -> unopened.add(shard.id()));
    shards.all().forEach(shard -> limits.follow(shard, map));
    limits.admission().update(map);
    openNext();
    if (changed || observers.isDue()) {
      observers.tell(published());
    }
  }

  /// Whether a replica has to open here.
  private boolean isMissing(ShardDescriptor shard) {
    return shards.get(shard.id()) == null && !isBusy(shard.id()) && belongsHere(shard);
  }

  private void openNext() {
    if (defaultShard.replica().status().leader() == 0 && sweeps < MAX_WAITING_SWEEPS) {
      return;
    }
    while (opening.size() < env.limit("shards/opening", MAX_OPENING, 2) && !unopened.isEmpty()) {
      var shard = map.shard(unopened.removeFirst());
      if (shard != null && isMissing(shard)) {
        open(shard);
      }
    }
  }

  private boolean isBusy(long id) {
    return opening.contains(id) || discarding.contains(id);
  }

  /// A replica with a log runs until its group has removed it, even if the placement no longer has
  /// this node: until then the group may need its vote.
  boolean belongsHere(ShardDescriptor shard) {
    boolean founds = host.log().removedIn(shard.id()) == 0 && founds(shard);
    return host.log().has(shard.id()) || founds || isPlaced(shard);
  }

  private boolean founds(ShardDescriptor shard) {
    return shard.founders().contains(identity.member());
  }

  private KeyspaceSettings settings(ShardDescriptor shard) {
    var keyspace = map.keyspace(shard.keyspace());
    return (keyspace == null ? KeyspaceDescriptor.DEFAULT : keyspace).settings();
  }

  private void place(HostedShard shard) {
    if (lingers(shard)) {
      unsettled = true;
      return;
    }
    var descriptor = map.shard(shard.id());
    if (descriptor != null) {
      shard.locate(map);
      shard.place(descriptor.placement(), defaultShard.stateMachine());
      if (!shard.isIdle()) {
        shards.wake(shard.id());
      }
    }
    boolean placed = descriptor != null && isPlaced(descriptor);
    if (map.wasDropped(shard.id()) || (joins(shard) && !placed)) {
      delete(shard);
    }
  }

  /// Removes a replica that its group does not need.
  void delete(HostedShard shard) {
    remove(shard.id(), termOf(shard), () -> {});
  }

  /// The replica of a split shard stays for a moment. Writes that are on their way then learn that
  /// they had no effect, and can be sent to a half.
  private boolean lingers(HostedShard shard) {
    if (!map.wasDropped(shard.id()) || !shard.stateMachine().tables().split().isRunning()) {
      return false;
    }
    long now = env.clock().nanos();
    return now - lingeringUntilNanos.computeIfAbsent(shard.id(), _ -> now + LINGER_NANOS) < 0;
  }

  /// Only such a replica follows the placement alone. After a restart the map may be an old one.
  private boolean joins(HostedShard shard) {
    return JoiningReplicas.waits(shard.replica().status(), host.log().removedIn(shard.id()));
  }

  private void open(ShardDescriptor shard) {
    long id = shard.id();
    var settings = config.of(settings(shard));
    boolean founds = host.log().removedIn(id) == 0 && shard.founders().contains(identity.member());
    var site = ShardSite.of(shard, founds);
    boolean fresh = !host.log().has(id);
    boolean mayRenew = host.log().mayRenew(id);
    var caches = defaultShard.stateMachine().engine().caches().share();
    var scope = new ScopedEnv(env);
    opening.add(id);
    env.workers()
        .run(
            Lane.BACKGROUND,
            () -> ShardEngines.prepare(scope, site, settings.lsm(), caches, fresh, mayRenew),
            env.loop(),
            engine -> opened(scope, site, settings, engine));
  }

  private void opened(ScopedEnv scope, ShardSite site, NodeConfig settings, ShardEngines engine) {
    opening.remove(site.id());
    if (closed) {
      return;
    }
    var shard = new HostedShard(node, scope, settings, site, engine, ShardEvents.Observer.NONE);
    shards.add(shard);
    observers.replicaChanged();
    // The map may have changed while the replica opened.
    limits.add(shard, map);
    limits.follow(shard, map);
    place(shard);
    openNext();
    observers.tellSoon(this::published, opening.isEmpty());
  }

  /// The leader of a shard says that this node is no longer a member. A delayed request could
  /// arrive after the return of the replica. Its term is then not later than the tombstone, because
  /// each new leader raises the tombstone to the term before its own.
  void removalAsked(long from, long id, NodeFrames.RemoveReplica request) {
    if (id == ShardMap.DEFAULT_SHARD || isBusy(id)) {
      return;
    }
    long removedIn = host.log().removedIn(id);
    var shard = shards.get(id);
    // A replica that waits for its return has nothing yet.
    boolean here = shard == null ? host.log().has(id) : removedIn == 0 || !joins(shard);
    if (request.remove() && request.term() > removedIn && (here || removedIn == 0)) {
      long term = shard == null ? 0 : termOf(shard);
      remove(id, Math.max(term, request.term()), () -> answerRemoval(from, id));
    } else if (!here && removedIn > 0 && removedIn < request.term() - 1) {
      // The leader may return the replica in its term. Delayed requests are of earlier terms.
      remove(id, request.term() - 1, () -> answerRemoval(from, id));
    } else if (!here || !request.remove()) {
      transport.send(from, NodeFrames.replicaRemoved(id, here ? 0 : removedIn));
    }
  }

  private void answerRemoval(long to, long id) {
    transport.send(to, NodeFrames.replicaRemoved(id, host.log().removedIn(id)));
  }

  private static long termOf(HostedShard shard) {
    return shard.replica().status().hardState().term();
  }

  /// Ends the replica, if there is one, with a tombstone of `term`. Then deletes its state.
  private void remove(long id, long after, Runnable done) {
    long term = Math.max(1, after);
    discarding.add(id);
    lingeringUntilNanos.remove(id);
    var shard = shards.remove(id);
    limits.node().remove(id);
    observers.replicaChanged();
    unsettled = true;
    if (shard != null) {
      shard.stop();
    }
    Runnable discard = () -> discard(id, done);
    // A running flush or compaction still uses the directory.
    host.remove(id, term, shard == null ? discard : () -> shard.env.whenIdle(discard));
    if (shard != null) {
      shard.close();
    }
    env.reached("node/replica-removed");
  }

  /// Deletes the files of removals that a crash has interrupted.
  ///
  /// @param durable the stored shard map
  void discardLeftovers(ShardMap durable) {
    for (long id : ShardSite.stored(env.files())) {
      if (!host.log().has(id) && (durable.wasDropped(id) || host.log().removedIn(id) > 0)) {
        discarding.add(id);
        discard(id, () -> {});
      }
    }
  }

  private void discard(long id, Runnable done) {
    var readers = defaultShard.stateMachine().engine().caches().files();
    env.workers()
        .run(
            Lane.BACKGROUND,
            () -> {
              // The open outputs of unfinished compactions and snapshots would keep their disk
              // space.
              readers.evictBelow(ShardSite.state(id));
              node.env().files().closeWriters(ShardSite.state(id));
              ShardSite.delete(env.files(), id);
              return true;
            },
            env.loop(),
            _ -> {
              discarding.remove(id);
              unsettled = true;
              done.run();
            });
  }
}

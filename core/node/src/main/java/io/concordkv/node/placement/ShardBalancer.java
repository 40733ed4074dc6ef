package io.concordkv.node.placement;

import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.SitePolicy;
import io.concordkv.node.cluster.SplitPlans;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/// Moves replicas and leaders from loaded nodes to others. Each run plans a few changes:
///
/// 1. Replicas in the same datacenter or zone, or on the same machine, move apart.
/// 2. The node with the most load gives replicas to the one with the least.
/// 3. The same for leaders, which only move to a replica of their shard with the highest priority.
///
/// Invariants:
/// - A run changes a shard at most once, and moves at most [#MAX_MOVES] replicas from or to a node.
/// - It acts only on a difference above 10 %. A run that continues earlier moves goes on to 2 %, so
///   that small changes do not start it again.
/// - Each move reduces the difference of two nodes, so the moves end if the load is constant.
/// - It moves no replica of a keyspace whose members a user chose, and none of a shard that still
///   moves.
public final class ShardBalancer {
  static final int MAX_MOVES = 2;
  private static final double TOLERANCE = 0.1;
  private static final double CONTINUED_TOLERANCE = 0.02;

  private final ShardMap map;
  private final TreeMap<Long, PlacementNode> nodes = new TreeMap<>();
  private final SortedMap<Long, ShardLoad> loads;
  private final BalancingStrategy strategy;
  private final boolean continues;

  private final TreeMap<Long, List<Long>> placements = new TreeMap<>();
  private final TreeMap<Long, Long> leaders = new TreeMap<>();
  private final TreeMap<Long, Integer> moves = new TreeMap<>();

  /// The changes of one run.
  ///
  /// @param placements the new nodes of shards
  /// @param leaders the new leaders of other shards
  public record Plan(SortedMap<Long, List<Long>> placements, SortedMap<Long, Long> leaders) {
    public boolean isEmpty() {
      return placements.isEmpty() && leaders.isEmpty();
    }
  }

  private record Step(ShardDescriptor shard, long from, long to, double difference) {}

  private ShardBalancer(
      ShardMap map,
      Collection<PlacementNode> nodes,
      SortedMap<Long, ShardLoad> loads,
      BalancingStrategy strategy,
      boolean continues) {
    this.map = map;
    this.continues = continues;
    this.loads = loads;
    this.strategy = strategy;
    nodes.forEach(node -> this.nodes.put(node.id(), node));
  }

  /// Plans one run.
  ///
  /// @param continues whether the moves of the run before have just ended
  public static Plan plan(
      ShardMap map,
      Collection<PlacementNode> nodes,
      SortedMap<Long, ShardLoad> loads,
      BalancingStrategy strategy,
      boolean continues) {
    var run = new ShardBalancer(map, nodes, loads, strategy, continues);
    run.separate();
    run.balanceReplicas();
    run.balanceLeaders();
    return new Plan(run.placements, run.leaders);
  }

  /// The shards that may get another placement.
  private List<ShardDescriptor> movable() {
    return map.shards().stream()
        .filter(this::isMovable)
        .filter(shard -> SplitPlans.halves(map, shard.id()).isEmpty())
        .toList();
  }

  private boolean isMovable(ShardDescriptor shard) {
    var keyspace = map.keyspace(shard.keyspace());
    return shard.id() != ShardMap.DEFAULT_SHARD
        && keyspace != null
        && !keyspace.closing()
        && !keyspace.settings().pinned()
        && load(shard).isSettled()
        && !placements.containsKey(shard.id());
  }

  private boolean mayMove(long from, long to) {
    return moves.getOrDefault(from, 0) < MAX_MOVES && moves.getOrDefault(to, 0) < MAX_MOVES;
  }

  private SitePolicy policy(ShardDescriptor shard) {
    return map.sites().policy(shard.keyspace());
  }

  /// Whether the keyspace likes the datacenter of `to` at least as much as that of `from`.
  private boolean suits(ShardDescriptor shard, long from, long to) {
    var policy = policy(shard);
    var target = map.sites().of(to);
    return policy.allows(target) && policy.rank(target) >= policy.rank(map.sites().of(from));
  }

  private void move(ShardDescriptor shard, long from, long to) {
    var next = new ArrayList<>(shard.placement());
    next.remove(from);
    next.add(to);
    placements.put(shard.id(), next.stream().sorted().toList());
    moves.merge(from, 1, Integer::sum);
    moves.merge(to, 1, Integer::sum);
  }

  /// The number of other replicas that a failure of a node's zone or machine would also end.
  private long risk(long id, ShardDescriptor shard, long without) {
    var node = nodes.get(id);
    if (node == null) {
      return 0;
    }
    return shard.placement().stream()
        .filter(other -> other != id && other != without)
        .map(nodes::get)
        .mapToLong(other -> other == null ? 0 : node.sharedRisk(other))
        .sum();
  }

  private void separate() {
    for (var shard : movable()) {
      var from =
          shard.placement().stream()
              .max(Comparator.comparingLong(node -> risk(node, shard, node)))
              .orElse(0L);
      long risk = risk(from, shard, from);
      if (risk == 0) {
        continue;
      }
      nodes.values().stream()
          .filter(node -> node.ready() && !shard.placement().contains(node.id()))
          .filter(node ->
              mayMove(from, node.id())
                  && policy(shard).allows(node.datacenter())
                  && risk(node.id(), shard, from) < risk)
          .min(Comparator.comparingLong(node -> risk(node.id(), shard, from)))
          .ifPresent(node -> move(shard, from, node.id()));
    }
  }

  private void balanceReplicas() {
    var totals = new TreeMap<Long, Double>();
    nodes.values().stream()
        .filter(PlacementNode::ready)
        .forEach(node -> totals.put(node.id(), 0.0));
    for (var shard : map.shards()) {
      double weight = strategy.ofReplica(load(shard));
      placements
          .getOrDefault(shard.id(), shard.placement())
          .forEach(node -> totals.computeIfPresent(node, (_, total) -> total + weight));
    }
    while (true) {
      var step = replicaStep(totals);
      if (step == null) {
        return;
      }
      move(step.shard, step.from, step.to);
      shift(totals, step, strategy.ofReplica(load(step.shard)));
    }
  }

  private ShardLoad load(ShardDescriptor shard) {
    return loads.getOrDefault(shard.id(), ShardLoad.unsettled(0));
  }

  private static void shift(SortedMap<Long, Double> totals, Step step, double weight) {
    totals.merge(step.from, -weight, Double::sum);
    totals.merge(step.to, weight, Double::sum);
  }

  private @Nullable Step replicaStep(SortedMap<Long, Double> totals) {
    return step(
        totals,
        continues ? CONTINUED_TOLERANCE : TOLERANCE,
        movable(),
        shard -> strategy.ofReplica(load(shard)),
        (shard, from, to) ->
            shard.placement().contains(from)
                && !shard.placement().contains(to)
                && mayMove(from, to)
                && risk(to, shard, from) <= risk(from, shard, from)
                && suits(shard, from, to));
  }

  private void balanceLeaders() {
    var totals = new TreeMap<Long, Double>();
    nodes.values().stream()
        .filter(PlacementNode::ready)
        .forEach(node -> totals.put(node.id(), 0.0));
    loads
        .values()
        .forEach(load ->
            totals.computeIfPresent(load.leader(), (_, sum) -> sum + strategy.ofLeader(load)));
    while (true) {
      var shards =
          map.shards().stream()
              .filter(shard -> shard.id() != ShardMap.DEFAULT_SHARD)
              .filter(shard -> load(shard).isSettled())
              .filter(
                  shard -> !placements.containsKey(shard.id()) && !leaders.containsKey(shard.id()))
              .toList();
      var step =
          step(
              totals,
              TOLERANCE,
              shards,
              shard -> strategy.ofLeader(load(shard)),
              (shard, from, to) ->
                  load(shard).leader() == from
                      && shard.placement().contains(to)
                      && !load(shard).outranked().contains(to)
                      && mayMove(from, to));
      if (step == null) {
        return;
      }
      leaders.put(step.shard.id(), step.to);
      moves.merge(step.from, 1, Integer::sum);
      moves.merge(step.to, 1, Integer::sum);
      shift(totals, step, strategy.ofLeader(load(step.shard)));
    }
  }

  private interface Permission {
    boolean allows(ShardDescriptor shard, long from, long to);
  }

  /// The permitted move between the two most different nodes; null: none is worth it. The load of
  /// the moved shard is less than the difference.
  private static @Nullable Step step(
      SortedMap<Long, Double> totals,
      double tolerance,
      List<ShardDescriptor> shards,
      ToDoubleFunction<ShardDescriptor> weight,
      Permission permission) {
    Step best = null;
    for (var shard : shards) {
      double weighs = weight.applyAsDouble(shard);
      for (long from : shard.placement()) {
        double most = totals.getOrDefault(from, 0.0);
        for (var to : totals.entrySet()) {
          double difference = most - to.getValue();
          if (difference > tolerance * most
              && difference > weighs
              && (best == null || difference > best.difference)
              && permission.allows(shard, from, to.getKey())) {
            best = new Step(shard, from, to.getKey(), difference);
          }
        }
      }
    }
    return best;
  }
}

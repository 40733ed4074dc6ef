package io.concordkv.node.placement;

import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.SitePolicy;
import io.concordkv.node.cluster.SplitPlans;
import io.concordkv.node.placement.NodeLoads.Move;
import io.concordkv.node.placement.NodeLoads.Share;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/// Moves replicas and leaders from loaded nodes to others. Each run plans a few changes:
///
/// 1. Replicas in the same datacenter or zone, or on the same machine, move apart.
/// 2. Otherwise, the replicas of each keyspace spread evenly, except with the strategy `BYTES`.
/// 3. Otherwise, loaded nodes give replicas away, or swap them for lighter ones.
/// 4. Steps 2 and 3 for leaders, which only move to a current replica with the highest priority.
///
/// Invariants:
/// - A run changes a shard at most once. It moves at most [#MAX_MOVES] replicas and
///   [#MAX_LEADER_MOVES] leaders from or to a node.
/// - Step 3 acts only on a difference in size above 10 %, or in traffic above 20 %. A run that
///   continues earlier moves levels sizes to 2 %, so that small changes do not start it again.
/// - No step worsens the goal of an earlier one, so the moves end if the load is constant.
/// - It moves no replica of a keyspace whose members a user chose, and none of a shard that still
///   moves.
public final class ShardBalancer {
  static final int MAX_MOVES = 2;

  /// A transfer copies no data, so leaders have a larger budget.
  static final int MAX_LEADER_MOVES = 16;

  /// A leader can only move within its shard, so two nodes may need a chain of transfers.
  private static final int MAX_LEADER_HOPS = 8;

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
    if (run.placements.isEmpty()) {
      run.balanceReplicas();
    }
    run.balanceLeaders();
    return new Plan(run.placements, run.leaders);
  }

  /// Plans a run that moves only leaders.
  public static Plan planLeaders(
      ShardMap map,
      Collection<PlacementNode> nodes,
      SortedMap<Long, ShardLoad> loads,
      BalancingStrategy strategy) {
    var run = new ShardBalancer(map, nodes, loads, strategy, false);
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
    long risk = 0;
    for (long member : shard.placement()) {
      var other = member == id || member == without ? null : nodes.get(member);
      risk += other == null ? 0 : node.sharedRisk(other);
    }
    return risk;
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
    var totals = new NodeLoads(nodes.values(), continues ? CONTINUED_TOLERANCE : TOLERANCE);
    var movable = new TreeSet<>(movable().stream().map(ShardDescriptor::id).toList());
    for (var shard : map.shards()) {
      var load = load(shard);
      for (long node : shard.placement()) {
        double rate = strategy.rate(load, shard.placement().size());
        Predicate<PlacementNode> hosts =
            movable.contains(shard.id()) ? hosts(shard, node) : _ -> false;
        totals.add(node, new Share(shard.id(), shard.keyspace(), strategy.size(load), rate, hosts));
      }
    }
    var search = new MoveSearch(totals, MAX_MOVES, 1);
    boolean spreads = strategy != BalancingStrategy.BYTES;
    if (spreads) {
      search.spread();
    }
    if (search.moves().isEmpty()) {
      search.level(spreads, move -> load(shard(move)).resting().contains(move.from().id));
    }
    search.moves().forEach(move -> move(shard(move), move.from().id, move.to().id));
  }

  /// The nodes that can take the replica on `from`, without a higher risk or a less preferred
  /// datacenter.
  private Predicate<PlacementNode> hosts(ShardDescriptor shard, long from) {
    var others =
        shard.placement().stream()
            .filter(id -> id != from)
            .map(nodes::get)
            .filter(Objects::nonNull)
            .toArray(PlacementNode[]::new);
    long limit = risk(from, shard, from);
    var policy = policy(shard);
    int rank = policy.rank(map.sites().of(from));
    return to -> {
      long risk = 0;
      for (var other : others) {
        risk += to.sharedRisk(other);
      }
      return risk <= limit
          && !shard.placement().contains(to.id())
          && policy.allows(to.datacenter())
          && policy.rank(to.datacenter()) >= rank;
    };
  }

  private void balanceLeaders() {
    var totals = new NodeLoads(nodes.values(), TOLERANCE);
    for (var shard : map.shards()) {
      var load = load(shard);
      totals.add(
          load.leader(),
          new Share(
              shard.id(),
              shard.keyspace(),
              1,
              strategy.rate(load, 1),
              to -> mayLead(shard, to.id())));
    }
    var search = new MoveSearch(totals, MAX_LEADER_MOVES, MAX_LEADER_HOPS);
    search.spread();
    if (search.moves().isEmpty()) {
      search.level(true, _ -> false);
    }
    search.moves().forEach(move -> leaders.put(move.share().shard(), move.to().id));
  }

  private boolean mayLead(ShardDescriptor shard, long node) {
    return shard.id() != ShardMap.DEFAULT_SHARD
        && shard.placement().contains(node)
        && !placements.containsKey(shard.id())
        && !load(shard).outranked().contains(node);
  }

  private ShardDescriptor shard(Move move) {
    return Objects.requireNonNull(map.shard(move.share().shard()));
  }

  private ShardLoad load(ShardDescriptor shard) {
    return loads.getOrDefault(shard.id(), ShardLoad.unsettled(0));
  }
}

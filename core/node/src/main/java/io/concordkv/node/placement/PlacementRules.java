package io.concordkv.node.placement;

import io.concordkv.node.cluster.ClusterSites;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.SitePolicy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;

/// Computes the placement of each shard from the settings of its keyspace and the present nodes.
///
/// | nodes | decision |
/// |---|---|
/// | removed, or drained by force | their replicas leave |
/// | drained or lost | a replica leaves if another node takes its place |
/// | too few replicas | add the nodes that share the fewest datacenters, zones, machines, replicas |
/// | outside the datacenters of the keyspace | their replicas leave |
/// | in two datacenters, beside a witness | an odd number of replicas above 1 grows by one |
/// | too many replicas | remove those that share the most |
/// | all others | keep their replicas |
///
/// Invariants:
/// - A placement is never empty. Without another node, the replicas stay.
/// - A placement shrinks only by a setting of its keyspace, a removal or a forced drain.
/// - The result is a fixed point: a second run with the new placement changes nothing.
public final class PlacementRules {
  private final TreeMap<Long, PlacementNode> nodes = new TreeMap<>();

  /// The number of replicas on each node, with the changes made so far.
  private final TreeMap<Long, Integer> replicas;

  /// The same for each keyspace.
  private final TreeMap<Integer, Map<Long, Integer>> byKeyspace;

  private final LongUnaryOperator maxReplicas;
  private final ClusterSites sites;
  private final SitePolicy policy;

  private final LongFunction<List<Long>> voters;

  /// @param nodes the nodes of the cluster that can have replicas
  public PlacementRules(ShardMap map, Collection<PlacementNode> nodes) {
    this(map, nodes, _ -> List.of());
  }

  /// @param voters the present members of a shard. During a move they differ from its placement
  public PlacementRules(
      ShardMap map, Collection<PlacementNode> nodes, LongFunction<List<Long>> voters) {
    this(map, nodes, voters, _ -> Long.MAX_VALUE);
  }

  /// @param maxReplicas the limit of the replicas on a node
  public PlacementRules(
      ShardMap map,
      Collection<PlacementNode> nodes,
      LongFunction<List<Long>> voters,
      LongUnaryOperator maxReplicas) {
    this.maxReplicas = maxReplicas;
    byKeyspace = new TreeMap<>();
    this.voters = voters;
    replicas = new TreeMap<>();
    sites = map.sites();
    policy = SitePolicy.NONE;
    nodes.forEach(node -> this.nodes.put(node.id(), node));
    for (var shard : map.shards()) {
      count(shard.placement(), 1, siblings(shard));
    }
  }

  private PlacementRules(PlacementRules all, SitePolicy policy) {
    this.policy = policy;
    voters = all.voters;
    replicas = all.replicas;
    byKeyspace = all.byKeyspace;
    maxReplicas = all.maxReplicas;
    sites = all.sites;
    nodes.putAll(all.nodes);
    nodes.values().removeIf(node -> !policy.allows(node.datacenter()));
  }

  /// These rules for the shards of a keyspace with `policy`.
  public PlacementRules within(SitePolicy policy) {
    return policy.equals(SitePolicy.NONE) ? this : new PlacementRules(this, policy);
  }

  /// The new placements of at most `most` shards, by shard.
  ///
  /// @param movable whether a shard has a leader, which can move its replicas
  public SortedMap<Long, List<Long>> changes(ShardMap map, int most, LongPredicate movable) {
    var changes = new TreeMap<Long, List<Long>>();
    for (var shard : map.shards()) {
      var keyspace = map.keyspace(shard.keyspace());
      if (shard.id() == ShardMap.DEFAULT_SHARD
          || keyspace == null
          || keyspace.closing()
          || !movable.test(shard.id())) {
        continue;
      }
      var next = place(keyspace, shard);
      if (!next.equals(shard.placement())) {
        changes.put(shard.id(), next);
        if (changes.size() == most) {
          break;
        }
      }
    }
    return changes;
  }

  /// The next placement of a shard; the present one if nothing is to change.
  public List<Long> place(KeyspaceDescriptor keyspace, ShardDescriptor shard) {
    var present = shard.placement();
    var allowed = within(sites.policy(keyspace.id()));
    if (keyspace.settings().pinned() && present.stream().allMatch(allowed::keeps)) {
      return present;
    }
    var next =
        allowed.choose(
            keyspace.settings().replicas(), present, voters.apply(shard.id()), siblings(shard));
    count(present, -1, siblings(shard));
    count(next, 1, siblings(shard));
    return next;
  }

  /// The nodes of `shards` new shards, with `count` replicas each, or on all nodes for 0. Empty
  /// lists if no node can have replicas.
  ///
  /// Equal placements are adjacent. A shard's id modulo its replicas selects its first leader, so
  /// placements that alternate could always get the same one.
  public List<List<Long>> found(int shards, int count) {
    var all = new ArrayList<List<Long>>(shards);
    var siblings = new TreeMap<Long, Integer>();
    for (int i = 0; i < shards; i++) {
      var next = choose(count, List.of(), List.of(), siblings);
      count(next, 1, siblings);
      all.add(next);
    }
    all.sort(Comparator.comparingInt(all.stream().distinct().toList()::indexOf));
    return all;
  }

  /// Chooses `count` nodes, or all for 0, beginning with those of `present`. Returns `present` if
  /// there is nothing to change.
  public List<Long> choose(int count, List<Long> present) {
    return choose(count, present, List.of(), new TreeMap<>());
  }

  /// The number of replicas for a setting. Of two datacenters, neither may have the majority.
  private int balanced(int count) {
    if (count == 1 || count % 2 == 0 || sites.witnesses().isEmpty()) {
      return count;
    }
    var sizes =
        sites.count(
            nodes.values().stream()
                .filter(node -> node.state() != PlacementNode.State.FORCED)
                .map(PlacementNode::id)
                .toList());
    boolean possible =
        sizes.size() == 2
            && Collections.min(sizes.values()) > count / 2
            && sites.witnessOutside(sizes.keySet()) != 0;
    return possible ? count + 1 : count;
  }

  private List<Long> choose(
      int setting, List<Long> present, List<Long> members, Map<Long, Integer> siblings) {
    int count = balanced(setting);
    var next = new ArrayList<>(present.stream().filter(this::keeps).toList());
    int possible =
        next.size() + (int) nodes.values().stream().filter(node -> isNew(node, next)).count();
    int wanted = count == 0 ? possible : Math.min(count, possible);
    if (wanted == 0) {
      return present;
    }
    while (next.size() > wanted) {
      next.remove(worst(next, siblings));
    }
    while (next.size() < wanted) {
      next.add(best(next, siblings));
    }
    int copies = count == 0 ? present.size() : Math.min(count, present.size());
    Stream.concat(present.stream(), members.stream())
        .distinct()
        .filter(this::awaitsSuccessor)
        .map(nodes::get)
        .sorted(
            Comparator.comparing((PlacementNode node) -> !present.contains(node.id()))
                .thenComparing(PlacementNode::state))
        .limit(Math.max(0, copies - next.size()))
        .forEach(node -> next.add(node.id()));
    boolean same = next.size() == present.size() && present.containsAll(next);
    return same ? present : next.stream().sorted().toList();
  }

  /// The number of replicas of the shard's keyspace on each node.
  private Map<Long, Integer> siblings(ShardDescriptor shard) {
    return byKeyspace.computeIfAbsent(shard.keyspace(), _ -> new TreeMap<>());
  }

  private void count(List<Long> placement, int difference, Map<Long, Integer> siblings) {
    placement.forEach(node -> siblings.merge(node, difference, Integer::sum));
    placement.forEach(node -> replicas.merge(node, difference, Integer::sum));
  }

  private boolean keeps(long id) {
    var node = nodes.get(id);
    return node != null && node.keeps();
  }

  private boolean awaitsSuccessor(long id) {
    var node = nodes.get(id);
    return node != null && !node.keeps() && node.state() != PlacementNode.State.FORCED;
  }

  /// The number of replicas of a shard that cannot leave their drained or lost nodes.
  public long withoutSuccessor(KeyspaceDescriptor keyspace, ShardDescriptor shard) {
    return within(sites.policy(keyspace.id()))
        .choose(keyspace.settings().replicas(), shard.placement())
        .stream()
        .filter(this::awaitsSuccessor)
        .count();
  }

  private static boolean isNew(PlacementNode node, List<Long> placement) {
    return node.ready() && !placement.contains(node.id());
  }

  private Long best(List<Long> placement, Map<Long, Integer> siblings) {
    return nodes.values().stream()
        .filter(node -> isNew(node, placement))
        .min(byCost(placement, siblings))
        .orElseThrow()
        .id();
  }

  private Long worst(List<Long> placement, Map<Long, Integer> siblings) {
    return placement.stream().map(nodes::get).max(byCost(placement, siblings)).orElseThrow().id();
  }

  /// Orders nodes by the risk to share a failure with the other nodes of a placement, then by the
  /// preference for leaders, by whether they are full, by their replicas of the keyspace, and then
  /// by all their replicas.
  private Comparator<PlacementNode> byCost(List<Long> placement, Map<Long, Integer> siblings) {
    return Comparator.comparingLong((PlacementNode node) -> risk(node, placement))
        .thenComparingInt(node -> -policy.rank(node.datacenter()))
        .thenComparing(
            node -> replicas.getOrDefault(node.id(), 0) >= maxReplicas.applyAsLong(node.id()))
        .thenComparing(node -> siblings.getOrDefault(node.id(), 0))
        .thenComparing(node -> replicas.getOrDefault(node.id(), 0));
  }

  /// The number of other nodes in the same datacenter, then in the same zone, and then on the same
  /// machine.
  private long risk(PlacementNode node, List<Long> placement) {
    long risk = 0;
    for (long id : placement) {
      var other = nodes.get(id);
      if (other != null && id != node.id()) {
        risk += node.sharedRisk(other);
      }
    }
    return risk;
  }
}

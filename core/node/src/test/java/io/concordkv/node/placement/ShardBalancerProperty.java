package io.concordkv.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.NodeDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.raft.RaftConfig;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Balances random clusters with a constant load until nothing is left to do.
final class ShardBalancerProperty {
  private ShardMap map = ShardMap.EMPTY;
  private List<PlacementNode> nodes = List.of();
  private final SortedMap<Long, ShardLoad> loads = new TreeMap<>();

  @Test
  void every_cluster_becomes_balanced_in_small_steps() {
    Gen.check(150, gen -> new ShardBalancerProperty().run(gen));
  }

  /// Otherwise a node seems empty while a large replica is on its way there, and gets more and
  /// more.
  @Test
  void a_moving_replica_counts_with_its_bytes_at_its_target() {
    var onFirst = new ArrayList<LoadReport.Replica>();
    for (long shard = 2; shard <= 4; shard++) {
      // All shards are on node 1. The last one, with half of all bytes, moves to node 2.
      var placement = List.of(shard == 4 ? 2L : 1L);
      map = map.with(map.create("k" + shard, KeyspaceSettings.DEFAULT.withReplicas(1), placement));
      long bytes = shard == 4 ? 2L << 30 : 1L << 30;
      onFirst.add(
          new LoadReport.Replica(shard, 1, true, bytes, 0, 0, List.of(1L), ShardQuota.NONE, 0));
    }
    var reports = new LoadReports();
    reports.put(
        1, new LoadReport(map.version(), onFirst, RaftConfig.HIGHEST_PRIORITY, List.of()), 0);
    nodes = List.of(PlacementNode.of(map, 1, false, true), PlacementNode.of(map, 2, false, true));
    var plan = ShardBalancer.plan(map, nodes, reports.loads(map), BalancingStrategy.BYTES, false);
    assertThat(plan.placements()).isEmpty();
  }

  /// A node with a lower priority would hand the leadership back.
  @Test
  void leaders_move_only_to_nodes_with_the_highest_priority() {
    var all = List.of(1L, 2L, 3L);
    var led = new ArrayList<LoadReport.Replica>();
    for (long shard = 2; shard <= 7; shard++) {
      map = map.with(map.create("k" + shard, KeyspaceSettings.DEFAULT, all));
      led.add(new LoadReport.Replica(shard, 1, true, 0, 0, 0, all, ShardQuota.NONE, 0));
    }
    var reports = new LoadReports();
    for (long node : all) {
      var report =
          new LoadReport(map.version(), node == 1 ? led : List.of(), node == 2 ? 3 : 7, List.of());
      reports.put(node, LoadReport.read(report.frame().payload()), 0);
    }
    nodes = all.stream().map(node -> PlacementNode.of(map, node, false, true)).toList();
    var plan = ShardBalancer.plan(map, nodes, reports.loads(map), BalancingStrategy.COUNT, false);
    assertThat(plan.leaders().values()).containsExactly(3L, 3L, 3L);
  }

  private void run(Gen gen) {
    int size = gen.between(1, 7);
    int shards = gen.between(1, 40);
    create(gen, size, shards);
    for (var strategy : BalancingStrategy.values()) {
      int runs = 0;
      while (true) {
        var plan = ShardBalancer.plan(map, nodes, loads, strategy, runs > 0);
        if (plan.isEmpty()) {
          break;
        }
        check(plan);
        apply(plan);
        runs++;
        assertThat(runs).isLessThanOrEqualTo(10 * shards);
      }
      assertThat(ShardBalancer.plan(map, nodes, loads, strategy, false).isEmpty()).isTrue();
    }
  }

  private void create(Gen gen, int size, int shards) {
    var ids = new ArrayList<Long>();
    for (long id = 1; id <= size; id++) {
      var labels = new ArrayList<NodeDescriptor.Label>();
      if (gen.flag()) {
        labels.add(new NodeDescriptor.Label(PlacementNode.ZONE, "z" + gen.below(3)));
      }
      map = map.with(map.put(new NodeDescriptor(id, labels, gen.oneIn(6), false)));
      ids.add(id);
    }
    nodes = ids.stream().map(id -> PlacementNode.of(map, id, false, !gen.oneIn(8))).toList();
    for (int i = 0; i < shards; i++) {
      var placement = new TreeSet<Long>();
      int replicas = gen.between(1, Math.min(3, size));
      while (placement.size() < replicas) {
        placement.add(ids.get(gen.below(size)));
      }
      var settings =
          gen.oneIn(5)
              ? KeyspaceSettings.DEFAULT.pinnedTo(replicas)
              : KeyspaceSettings.DEFAULT.withReplicas(replicas);
      map = map.with(map.create("k" + i, settings, List.copyOf(placement)));
      if (!gen.oneIn(8)) {
        long leader = new ArrayList<>(placement).get(gen.below(replicas));
        long bytes = gen.flag() ? 0 : gen.below(100_000_000);
        loads.put(i + 2L, new ShardLoad(leader, bytes, gen.below(1000), List.of(), 0, List.of()));
      }
    }
  }

  private void check(ShardBalancer.Plan plan) {
    var moves = new TreeMap<Long, Integer>();
    var transfers = new TreeMap<Long, Integer>();
    plan.placements()
        .forEach((id, next) -> {
          var shard = Objects.requireNonNull(map.shard(id));
          var keyspace = Objects.requireNonNull(map.keyspace(shard.keyspace()));
          assertThat(keyspace.settings().pinned()).isFalse();
          assertThat(loads).containsKey(id);
          assertThat(plan.leaders()).doesNotContainKey(id);
          assertThat(next).hasSameSizeAs(shard.placement()).doesNotHaveDuplicates();
          var added = difference(next, shard.placement());
          assertThat(added).hasSize(1).allMatch(this::isReady);
          count(moves, added);
          count(moves, difference(shard.placement(), next));
        });
    plan.leaders()
        .forEach((id, leader) -> {
          var shard = Objects.requireNonNull(map.shard(id));
          assertThat(shard.placement()).contains(leader);
          assertThat(isReady(leader)).isTrue();
          count(transfers, List.of(leader, Objects.requireNonNull(loads.get(id)).leader()));
        });
    assertThat(moves.values()).allMatch(count -> count <= ShardBalancer.MAX_MOVES);
    assertThat(transfers.values()).allMatch(count -> count <= ShardBalancer.MAX_LEADER_MOVES);
  }

  private static List<Long> difference(Collection<Long> a, Collection<Long> b) {
    return a.stream().filter(node -> !b.contains(node)).toList();
  }

  private static void count(SortedMap<Long, Integer> moves, Collection<Long> nodes) {
    nodes.forEach(node -> moves.merge(node, 1, Integer::sum));
  }

  private boolean isReady(long id) {
    return nodes.stream().anyMatch(node -> node.id() == id && node.ready());
  }

  /// Replicas move at once. If the leader leaves, the first replica leads.
  private void apply(ShardBalancer.Plan plan) {
    map = map.with(map.place(plan.placements()));
    plan.placements()
        .forEach((id, next) ->
            loads.computeIfPresent(
                id,
                (_, load) -> next.contains(load.leader()) ? load : leadBy(load, next.getFirst())));
    plan.leaders()
        .forEach((id, leader) -> loads.computeIfPresent(id, (_, load) -> leadBy(load, leader)));
  }

  private static ShardLoad leadBy(ShardLoad load, long leader) {
    return new ShardLoad(leader, load.bytes(), load.entriesPerSecond(), List.of(), 0, List.of());
  }

  @Test
  void a_new_node_gets_its_share() {
    for (int i = 0; i < 12; i++) {
      map =
          map.with(
              map.create("k" + i, KeyspaceSettings.DEFAULT.withReplicas(3), List.of(1L, 2L, 3L)));
      loads.put(i + 2L, new ShardLoad(1, 0, 0, List.of(), 0, List.of()));
    }
    nodes =
        List.of(1L, 2L, 3L, 4L).stream().map(id -> PlacementNode.of(map, id, false, true)).toList();
    for (int runs = 0; runs < 20; runs++) {
      apply(ShardBalancer.plan(map, nodes, loads, BalancingStrategy.LOAD, false));
    }
    for (var node : nodes) {
      assertThat(map.shards().stream().filter(each -> each.placement().contains(node.id())).count())
          .isEqualTo(9);
      assertThat(loads.values().stream().filter(load -> load.leader() == node.id()).count())
          .isEqualTo(3);
    }
  }
}

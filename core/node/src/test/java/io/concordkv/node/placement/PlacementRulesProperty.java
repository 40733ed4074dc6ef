package io.concordkv.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.NodeDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Plans placements for random clusters whose nodes join, leave, are drained and are lost.
final class PlacementRulesProperty {
  private static final int SHARDS = 12;

  private Gen gen = new Gen(1);
  private final TreeSet<Long> members = new TreeSet<>();
  private final TreeSet<Long> lost = new TreeSet<>();
  private ShardMap map = ShardMap.EMPTY;
  private long nextNode = 1;

  @Test
  void every_placement_has_the_wanted_live_nodes_and_then_stays() {
    Gen.check(
        200,
        seeded -> {
          var cluster = new PlacementRulesProperty();
          cluster.gen = seeded;
          cluster.run();
        });
  }

  private void run() {
    int size = gen.between(1, 9);
    for (int i = 0; i < size; i++) {
      join();
    }
    for (int i = 0; i < SHARDS; i++) {
      int replicas = gen.below(5);
      var settings = KeyspaceSettings.DEFAULT.withReplicas(replicas);
      int shards = gen.flag() ? 1 : gen.between(1, SHARDS - i);
      var chosen = new PlacementRules(map, nodes()).found(shards, replicas);
      var by = Partitioning.hashed(HashInput.KEY, 0);
      map = map.with(map.create("k" + i, settings, by, chosen));
      i += shards - 1;
    }
    for (int round = 0; round < 10; round++) {
      disturb();
      var before = map;
      settle();
      map.shards().forEach(shard -> check(shard, Objects.requireNonNull(before.shard(shard.id()))));
    }
  }

  private void join() {
    long id = nextNode++;
    members.add(id);
    var labels = new ArrayList<NodeDescriptor.Label>();
    if (gen.flag()) {
      labels.add(new NodeDescriptor.Label(PlacementNode.ZONE, "z" + gen.below(3)));
    }
    if (gen.flag()) {
      labels.add(new NodeDescriptor.Label(PlacementNode.MACHINE, "m" + gen.below(5)));
    }
    map = map.with(map.put(new NodeDescriptor(id, labels, false, false)));
  }

  private long someNode() {
    return new ArrayList<>(members).get(gen.below(members.size()));
  }

  private void disturb() {
    long node = someNode();
    switch (gen.below(5)) {
      case 0 -> join();
      case 1 -> {
        var known = map.node(node);
        map =
            map.with(
                map.put(new NodeDescriptor(node, known.labels(), !known.draining(), gen.flag())));
      }
      case 2 -> {
        if (members.size() > 1) {
          members.remove(node);
          lost.remove(node);
        }
      }
      case 3 -> {
        // No more: otherwise no node counts as lost.
        if (3 * (lost.size() + 1) < members.size()) {
          lost.add(node);
        }
      }
      default -> lost.clear();
    }
  }

  private List<PlacementNode> nodes() {
    return members.stream()
        .map(id -> PlacementNode.of(map, id, lost.contains(id), !lost.contains(id)))
        .toList();
  }

  /// Applies the plan in small parts until it is empty.
  private void settle() {
    int steps = 0;
    while (true) {
      var changes = new PlacementRules(map, nodes()).changes(map, gen.between(1, 4), _ -> true);
      if (changes.isEmpty()) {
        break;
      }
      steps += changes.size();
      map = map.with(map.place(changes));
    }
    assertThat(steps).isLessThanOrEqualTo(SHARDS);
  }

  private void check(ShardDescriptor shard, ShardDescriptor before) {
    if (shard.id() == ShardMap.DEFAULT_SHARD) {
      return;
    }
    var able = nodes().stream().filter(PlacementNode::keeps).map(PlacementNode::id).toList();
    var placement = shard.placement();
    assertThat(placement).isNotEmpty().doesNotHaveDuplicates();
    if (able.isEmpty()) {
      return;
    }
    var keyspace = Objects.requireNonNull(map.keyspace(shard.keyspace()));
    int wanted = keyspace.settings().replicas();
    var staying =
        before.placement().stream()
            .filter(id -> members.contains(id) && !map.node(id).forced())
            .toList();
    assertThat(placement).allMatch(id -> able.contains(id) || staying.contains(id));
    int most = wanted == 0 ? Integer.MAX_VALUE : wanted;
    assertThat(placement).filteredOn(able::contains).hasSize(Math.min(most, able.size()));
    assertThat(placement.size())
        .isBetween(
            Math.min(most, staying.size()),
            Math.min(most, Math.max(able.size(), before.placement().size())));
  }

  @Test
  void new_replicas_are_in_different_zones_and_evenly_spread() {
    for (long id = 1; id <= 6; id++) {
      members.add(id);
      var zone = new NodeDescriptor.Label(PlacementNode.ZONE, "z" + id % 3);
      map = map.with(map.put(new NodeDescriptor(id, List.of(zone), false, false)));
    }
    for (int i = 0; i < 10; i++) {
      var chosen = new PlacementRules(map, nodes()).choose(3, List.of());
      var zones = new HashSet<Long>();
      chosen.forEach(node -> zones.add(node % 3));
      assertThat(zones).hasSize(3);
      map = map.with(map.create("k" + i, KeyspaceSettings.DEFAULT.withReplicas(3), chosen));
    }
    for (long id = 1; id <= 6; id++) {
      long node = id;
      assertThat(map.shards().stream().filter(each -> each.placement().contains(node)).count())
          .isEqualTo(5);
    }
  }
}

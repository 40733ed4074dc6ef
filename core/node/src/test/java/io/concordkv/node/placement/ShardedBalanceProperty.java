package io.concordkv.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Creates and balances sharded keyspaces in a model where each move completes at once.
@Tag("heavy")
final class ShardedBalanceProperty {
  private final List<PlacementNode> nodes = new ArrayList<>();
  private final TreeMap<Long, ShardLoad> loads = new TreeMap<>();
  private final TreeMap<Long, Long> leaders = new TreeMap<>();
  private ShardMap map = ShardMap.EMPTY;
  private BalancingStrategy strategy = BalancingStrategy.LOAD;
  private DoubleSupplier noise = () -> 1;
  private List<Long> resting = List.of();
  private int copied;

  private void join(String datacenter, String zone) {
    nodes.add(
        new PlacementNode(
            nodes.size() + 1L, zone, "", PlacementNode.State.ACCEPTING, true, datacenter));
  }

  private void growTo(int size) {
    while (nodes.size() < size) {
      join("", "");
    }
  }

  private List<Long> create(int shards) {
    var name = "k" + map.version();
    var founders = new PlacementRules(map, nodes).found(shards, 3);
    var settings = KeyspaceSettings.DEFAULT.withReplicas(3);
    map = map.with(map.create(name, settings, Partitioning.hashed(HashInput.KEY, 0), founders));
    var ids =
        map.shardsOf(Objects.requireNonNull(map.keyspace(name)).id()).stream()
            .map(ShardDescriptor::id)
            .toList();
    ids.forEach(id -> load(id, 0, 0, 0));
    return ids;
  }

  private void load(long shard, long bytes, double writes, double reads) {
    loads.put(shard, new ShardLoad(0, bytes, writes, List.of(), reads, List.of()));
  }

  private List<Long> placement(long shard) {
    return Objects.requireNonNull(map.shard(shard)).placement();
  }

  private long leader(long shard) {
    return leaders.compute(
        shard,
        (_, last) ->
            last != null && placement(shard).contains(last) ? last : placement(shard).getFirst());
  }

  private List<Long> replicaCounts(List<Long> shards) {
    return nodes.stream()
        .map(node -> shards.stream().filter(id -> placement(id).contains(node.id())).count())
        .toList();
  }

  private List<Long> leaderCounts(List<Long> shards) {
    return nodes.stream()
        .map(node -> shards.stream().filter(id -> leader(id) == node.id()).count())
        .toList();
  }

  private long domains(List<Long> placement, Function<PlacementNode, String> label) {
    return nodes.stream()
        .filter(node -> placement.contains(node.id()))
        .map(label)
        .distinct()
        .count();
  }

  /// The number of datacenters, and then of zones.
  private long separation(List<Long> placement) {
    return 10 * domains(placement, PlacementNode::datacenter)
        + domains(placement, node -> node.datacenter() + node.zone());
  }

  /// Runs the balancer until `quiet` successive runs move nothing.
  private void settle(int quiet) {
    for (int runs = 0, idle = 0; idle < quiet; ) {
      var measured = new TreeMap<Long, ShardLoad>();
      loads.forEach((id, load) ->
          measured.put(
              id,
              new ShardLoad(
                  leader(id),
                  load.bytes(),
                  load.entriesPerSecond() * noise.getAsDouble(),
                  List.of(),
                  load.readsPerSecond() * noise.getAsDouble(),
                  resting)));
      var plan = ShardBalancer.plan(map, nodes, measured, strategy, idle == 0);
      plan.placements()
          .forEach((id, next) -> {
            assertThat(next).hasSize(3).doesNotHaveDuplicates();
            assertThat(separation(next)).isGreaterThanOrEqualTo(separation(placement(id)));
          });
      map = map.with(map.place(plan.placements()));
      leaders.putAll(plan.leaders());
      copied += plan.placements().size();
      idle = plan.isEmpty() ? idle + 1 : 0;
      runs += plan.isEmpty() ? 0 : 1;
      assertThat(runs).isLessThan(10 + 4 * loads.size());
    }
  }

  @Test
  @Tag("scaled")
  void all_moves_end_under_a_noisy_load_and_none_weakens_failure_domains() {
    Gen.check(Repetitions.of(12, 200), gen -> new ShardedBalanceProperty().growUnderLoad(gen));
  }

  private void growUnderLoad(Gen gen) {
    int size = gen.oneIn(4) ? 50 : gen.between(3, 15);
    int datacenters = gen.between(1, 3);
    int zones = gen.between(1, 4);
    while (nodes.size() < size) {
      join("d" + gen.below(datacenters), "z" + gen.below(zones));
      if (nodes.size() == 3 || (nodes.size() > 3 && gen.below(size) < 4)) {
        for (long id : create(gen.oneIn(3) ? 1 : gen.between(2, size + 10))) {
          int most = gen.oneOf(1, 300, 5000);
          load(id, gen.below(100_000_000), gen.below(most), gen.below(most));
        }
      }
    }
    if (gen.oneIn(4)) {
      strategy = gen.flag() ? BalancingStrategy.COUNT : BalancingStrategy.BYTES;
    }
    noise = () -> gen.between(91, 109) / 100.0;
    settle(15);
  }

  @Test
  void noise_moves_nothing_in_an_even_cluster() {
    growTo(5);
    create(7).forEach(id -> load(id, 0, 1000, 1000));
    settle(1);
    var before = new TreeMap<>(leaders);
    Gen.check(
        1,
        gen -> {
          noise = () -> gen.between(91, 109) / 100.0;
          settle(100);
        });
    assertThat(copied).isZero();
    assertThat(leaders).isEqualTo(before);
  }

  @Test
  void a_new_keyspace_is_even_beside_empty_nodes_but_avoids_full_ones() {
    growTo(3);
    create(20);
    growTo(6);
    assertThat(replicaCounts(create(12))).containsOnly(6L);
    assertThat(new PlacementRules(map, nodes, _ -> List.of(), _ -> 26).found(12, 3))
        .containsOnly(List.of(4L, 5L, 6L));
  }

  @ParameterizedTest
  @CsvSource({"3,4,12", "3,6,12", "3,9,36", "6,9,12", "5,6,64", "3,50,100"})
  void growth_copies_only_the_replicas_that_the_new_nodes_need(int from, int to, int shards) {
    growTo(from);
    var small = create(shards);
    var large = create(shards);
    large.forEach(id -> load(id, (1 << 30) + 1000 * id, 500, 500));
    growTo(to);
    settle(2);
    assertThat(copied).isEqualTo(2 * 3 * shards * (to - from) / to);
    for (var keyspace : List.of(small, large)) {
      assertThat(replicaCounts(keyspace)).containsOnly(3L * shards / to);
      var counts = leaderCounts(keyspace);
      assertThat(Collections.max(counts) - Collections.min(counts)).isLessThan(2);
    }
  }

  @Test
  void written_replicas_swap_with_idle_ones_after_their_rest() {
    growTo(6);
    var all = create(12);
    var hot = all.stream().filter(id -> placement(id).contains(1L)).limit(4).toList();
    hot.forEach(id -> load(id, 0, 10, 0));
    settle(1);
    assertThat(copied).as("light traffic").isZero();
    hot.forEach(id -> load(id, 0, 300, 0));
    resting = List.of(1L, 2L, 3L);
    settle(1);
    assertThat(copied).isZero();
    resting = List.of();
    settle(1);
    assertThat(replicaCounts(hot)).containsOnly(2L);
    assertThat(replicaCounts(all)).containsOnly(6L);
    assertThat(leaderCounts(hot)).containsOnly(0L, 1L);
    assertThat(copied).isEqualTo(12);
  }

  @Test
  void busy_unsharded_keyspaces_move_apart() {
    growTo(6);
    var all = new ArrayList<Long>();
    for (int i = 0; i < 12; i++) {
      all.addAll(create(1));
    }
    var hot = all.stream().filter(id -> placement(id).contains(1L)).toList();
    hot.forEach(id -> load(id, 0, 0, 900));
    settle(1);
    assertThat(replicaCounts(hot)).containsOnly(3L);
    assertThat(replicaCounts(all)).containsOnly(6L);
  }

  @Test
  void the_strategy_bytes_keeps_shards_away_from_a_large_keyspace() {
    growTo(6);
    load(create(1).getFirst(), 1L << 30, 0, 0);
    var small = create(4);
    strategy = BalancingStrategy.BYTES;
    settle(1);
    assertThat(replicaCounts(small)).containsExactly(0L, 0L, 0L, 4L, 4L, 4L);
  }

  @Test
  void a_keyspace_stays_even_when_it_gets_fewer_replicas() {
    growTo(3);
    create(20);
    growTo(6);
    var shards = create(12);
    var everywhere = new TreeMap<Long, List<Long>>();
    shards.forEach(id -> everywhere.put(id, nodes.stream().map(PlacementNode::id).toList()));
    map = map.with(map.place(everywhere));
    map = map.with(map.place(new PlacementRules(map, nodes).changes(map, 100, _ -> true)));
    assertThat(replicaCounts(shards)).containsOnly(6L);
  }
}

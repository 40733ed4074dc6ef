package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.placement.BalancingStrategy;
import io.concordkv.node.placement.LeaderRequest;
import io.concordkv.node.placement.ShardBalancer;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.raft.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The balancer in simulated clusters, mostly of three nodes.
@Tag("heavy")
final class BalancingTest {
  private static final List<String> NAMES = List.of("n0", "n1", "n2");

  private TestNodes nodes = TestNodes.of(3, NodeConfig.DEFAULT);

  private void found(@Nullable BalancingStrategy strategy) {
    var rules = new MemberRules(true, 1, 0, Duration.ofMinutes(10), strategy, 0, true);
    nodes = TestNodes.found(3, NodeConfig.builder().members(rules).build());
  }

  private Node node(String name) {
    return nodes.one(name).node();
  }

  private static <T> Reply<T> expect(Consumer<T> done) {
    return Reply.from(
        done,
        failure -> {
          throw failure;
        });
  }

  private <T> void call(Consumer<Reply<T>> request) {
    var results = new ArrayList<T>();
    request.accept(expect(results::add));
    nodes.until("the call ends", () -> !results.isEmpty());
  }

  private void createSharded(int shards, int replicas) {
    var settings = KeyspaceSettings.DEFAULT.withReplicas(replicas);
    var hashed = Partitioning.hashed(HashInput.KEY, 0);
    this.<ShardMap>call(
        reply -> node("n0").keyspaces().create("s", settings, hashed, shards, reply));
    run(4);
  }

  private void createTenants(int count) {
    for (int i = 0; i < count; i++) {
      var name = "k" + i;
      this.<ShardMap>call(
          reply -> node("n0").keyspaces().create(name, KeyspaceSettings.DEFAULT, reply));
    }
    run(4);
  }

  private void run(int seconds) {
    nodes.simulation.runFor(Duration.ofSeconds(seconds));
  }

  private List<HostedShard> led(String name) {
    return node(name).hosted().stream()
        .filter(shard -> shard.id() != ShardMap.DEFAULT_SHARD)
        .filter(shard -> shard.replica().status().role() == Role.LEADER)
        .toList();
  }

  private List<Integer> leaders() {
    return NAMES.stream().filter(nodes::runs).map(name -> led(name).size()).toList();
  }

  private void moveLeadersTo(String target) {
    for (var name : NAMES) {
      led(name).forEach(shard -> shard.replica().transferLeadership(node(target).id()));
    }
    run(1);
  }

  private void balanceAt(Node at) {
    this.<ShardBalancer.Plan>call(reply -> at.placement().balance(BalancingStrategy.COUNT, reply));
  }

  @Test
  void leaders_are_even_30_seconds_after_a_rolling_restart() {
    found(BalancingStrategy.LOAD);
    createSharded(64, 3);
    for (var name : NAMES) {
      run(3);
      nodes.stop(name);
      nodes.start(name);
    }
    var first = nodes.leader();
    run(30);
    assertThat(leaders()).containsExactlyInAnyOrder(21, 21, 22);
    assertThat(nodes.leader()).isSameAs(first);
  }

  @Test
  void a_restarted_node_regains_even_two_leaders_within_30_seconds() {
    found(BalancingStrategy.LOAD);
    createSharded(6, 3);
    run(70);
    var name = nodes.name(nodes.follower());

    nodes.stop(name);
    nodes.start(name);
    run(30);

    assertThat(leaders()).containsOnly(2);
  }

  @Test
  void a_stopping_node_divides_its_leaders_among_the_others() {
    found(null);
    createSharded(12, 3);
    moveLeadersTo("n0");
    run(15);
    assertThat(leaders()).containsExactly(12, 0, 0);
    nodes.stop("n0");
    assertThat(leaders()).allMatch(count -> count >= 4);
  }

  @Test
  void a_leader_that_an_operator_has_moved_stays_until_the_full_run() {
    found(BalancingStrategy.LOAD);
    createSharded(6, 3);
    run(70);
    led("n0").getFirst().replica().transferLeadership(node("n1").id());
    run(35);
    assertThat(leaders()).containsExactly(1, 3, 2);
    run(35);
    assertThat(leaders()).containsOnly(2);
  }

  @Test
  void a_manual_balance_at_any_node_continues_until_it_is_done() {
    found(null);
    drain("n2", true);
    createSharded(9, 2);
    drain("n2", false);

    balanceAt(nodes.follower().node());
    run(50);
    assertThat(NAMES).allMatch(name -> node(name).hosted().size() == 1 + 6);
    assertThat(leaders()).containsOnly(3);
  }

  @Test
  @Tag("long")
  void a_keyspace_spreads_from_25_to_50_members_and_then_stays() {
    var rules =
        new MemberRules(true, 1, 0, Duration.ofMinutes(10), BalancingStrategy.LOAD, 0, true);
    nodes = TestNodes.found(50, NodeConfig.builder().members(rules).build());
    var names = IntStream.range(0, 50).mapToObj(i -> "n" + i).toList();
    var late = names.subList(25, 50);
    late.forEach(name -> drain(name, true));
    createSharded(50, 3);
    late.forEach(name -> drain(name, false));

    Supplier<List<Integer>> replicas =
        () -> names.stream().map(name -> node(name).hosted().size() - 1).toList();
    for (int i = 0; i < 30 && replicas.get().stream().anyMatch(count -> count != 3); i++) {
      run(10);
    }
    run(70);
    Supplier<List<Long>> terms =
        () -> names.stream().flatMap(name -> led(name).stream()).map(HostedShard::term).toList();
    var settled = terms.get();
    long version = node("n0").defaultShard().stateMachine().shardMap().version();
    run(70);

    assertThat(replicas.get()).containsOnly(3);
    assertThat(names).allMatch(name -> led(name).size() == 1);
    assertThat(terms.get()).isEqualTo(settled);
    assertThat(node("n0").defaultShard().stateMachine().shardMap().version()).isEqualTo(version);
  }

  private void drain(String name, boolean drained) {
    this.<ShardMap>call(reply ->
        node("n0").placement().alter(node(name).id(), each -> each.drained(drained), reply));
  }

  @Test
  void a_node_that_takes_no_leadership_does_not_hold_up_the_others() {
    found(null);
    createSharded(12, 3);
    moveLeadersTo("n0");
    nodes.one("n1").rewrites =
        frame ->
            FrameKind.LEAD.matches(frame) && LeaderRequest.read(frame).to() == node("n2").id()
                ? new LeaderRequest(frame.group(), node("n0").id()).frame()
                : frame;
    balanceAt(node("n1"));
    run(15);
    assertThat(leaders()).containsExactly(6, 6, 0);
  }

  @Test
  void a_frozen_node_is_offered_no_leadership() {
    found(null);
    createSharded(12, 3);
    var busy = nodes.name(nodes.leader());
    moveLeadersTo(busy);
    node(busy).placement().nodes(expect(_ -> {}));
    run(1);
    var frozen = nodes.follower();
    nodes.pause(nodes.name(frozen), Duration.ofSeconds(20));
    var plans = new ArrayList<ShardBalancer.Plan>();
    node(busy).placement().balance(BalancingStrategy.COUNT, expect(plans::add));
    run(7);
    assertThat(plans.getFirst().leaders()).hasSize(6).doesNotContainValue(frozen.node().id());
  }

  @Test
  void no_write_fails_while_leaders_move() {
    found(null);
    createTenants(3);
    moveLeadersTo("n0");
    var shards = led("n0").stream().map(HostedShard::id).toList();
    balanceAt(node("n1"));
    var put = new Operation.Put(Bytes.of("k"), Bytes.of("v"), 0, false, false, false);
    var written = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      for (long shard : shards) {
        NAMES.forEach(name ->
            Objects.requireNonNull(node(name).hosted(shard)).write(put, expect(written::add)));
      }
      nodes.simulation.runFor(Duration.ofNanos(50_000L * i));
    }
    nodes.until("all are written", () -> written.size() == 180);
    assertThat(led("n0")).hasSizeLessThan(3);
  }

  @Test
  void leaders_follow_the_reads() {
    found(null);
    createSharded(9, 3);
    balanceAt(node("n0"));
    run(40);
    var hot = led("n0");
    assertThat(hot).hasSize(3);
    node("n1").placement().balance(BalancingStrategy.LOAD, expect(_ -> {}));
    var all = RangeQuery.of(new Span(Bytes.of("a"), Bytes.of("z")));
    for (int i = 0; i < 1000; i++) {
      hot.forEach(shard -> shard.range(all, true, expect(_ -> {})));
      nodes.simulation.runFor(Duration.ofMillis(5));
    }
    assertThat(hot).extracting(shard -> shard.replica().status().leader()).doesNotHaveDuplicates();
    assertThat(leaders()).containsOnly(3);
  }
}

package io.concordkv.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.NodeDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.control.ClusterPlacement;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The number of copies of a keyspace while members are drained or silent.
final class DrainedCopiesTest {
  private static final NodeConfig CONFIG =
      NodeConfig.builder()
          .members(new MemberRules(true, 1, 0, Duration.ofSeconds(20), null, 0, true))
          .build();
  private static final long SHARD = 2;

  private final TestNodes nodes = TestNodes.found(4, CONFIG);
  private final List<Long> ids =
      Stream.of("n0", "n1", "n2", "n3").map(name -> nodes.one(name).node().id()).toList();
  private final Node first = nodes.one("n0").node();

  /// The map, or the refusal.
  private Object change(Consumer<Reply<ShardMap>> request) {
    var ends = new ArrayList<>();
    request.accept(Reply.from(ends::add, ends::add));
    nodes.until("the change ends", () -> !ends.isEmpty());
    return ends.getFirst();
  }

  private void create(int replicas) {
    var settings = KeyspaceSettings.DEFAULT.withReplicas(replicas);
    change(reply -> first.keyspaces().create("a", settings, reply));
    runFor(10);
  }

  /// Creates a keyspace on the chosen members `n0`, `n1` and `n2`.
  private void createOnThree() {
    create(3);
    change(reply -> first.keyspaces().place("a", ids.subList(0, 3), reply));
    runFor(20);
    assertThat(holders()).containsExactly("n0", "n1", "n2");
  }

  private void drain(int node, Reply<ShardMap> reply) {
    first.placement().alter(ids.get(node), known -> known.drained(true), reply);
  }

  private void runFor(int seconds) {
    nodes.simulation.runFor(Duration.ofSeconds(seconds));
  }

  private List<String> holders() {
    return Stream.of("n0", "n1", "n2", "n3")
        .filter(name -> nodes.runs(name) && nodes.one(name).node().hosted(SHARD) != null)
        .toList();
  }

  private ClusterPlacement.ShardState state() {
    var lists = new ArrayList<List<ClusterPlacement.ShardState>>();
    first.placement().shards(Reply.from(lists::add, _ -> {}));
    nodes.until("the list comes", () -> !lists.isEmpty());
    return lists.getFirst().getLast();
  }

  private static void assertRefused(Object end) {
    assertThat(end)
        .isInstanceOfSatisfying(
            ConcordException.class,
            refusal -> {
              assertThat(refusal.code()).isEqualTo(ErrorCode.DRAIN_LOSES_COPIES);
              assertThat(refusal).hasMessageContainingAll(": a.", "--force");
            });
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 4, 5})
  void a_drain_without_a_successor_is_refused(int replicas) {
    create(replicas);
    assertRefused(change(reply -> drain(1, reply)));
    runFor(15);
    assertThat(holders()).hasSize(4);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void of_two_drains_at_once_only_one_gets_the_successor(int second) {
    createOnThree();
    var ends = new ArrayList<>();
    drain(1, Reply.from(ends::add, ends::add));
    drain(second, Reply.from(ends::add, ends::add));
    nodes.until("both end", () -> ends.size() == 2);
    assertThat(ends.getFirst()).isInstanceOf(ShardMap.class);
    assertRefused(ends.getLast());
    runFor(20);
    assertThat(holders()).containsExactly("n0", "n2", "n3");
    assertThat(change(reply -> drain(1, reply))).isInstanceOf(ShardMap.class);
  }

  @Test
  void a_dead_member_is_no_successor() {
    createOnThree();
    nodes.kill("n3");
    runFor(5);
    assertRefused(change(reply -> drain(1, reply)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_replica_stays_if_its_successor_dies_and_is_removed(boolean placedThere) {
    createOnThree();
    assertThat(change(reply -> drain(1, reply))).isInstanceOf(ShardMap.class);
    if (placedThere) {
      var state = first.defaultShard().stateMachine();
      nodes.until(
          "the placement has the successor",
          () ->
              state.shardMap().shards().stream()
                  .anyMatch(each -> each.placement().contains(ids.get(3))));
    }
    nodes.kill("n3");
    runFor(40);
    assertThat(holders()).containsExactly("n0", "n1", "n2");

    nodes.until("it is removed", this::removesLast);
    runFor(20);
    assertThat(holders()).containsExactly("n0", "n1", "n2");
  }

  private boolean removesLast() {
    try {
      nodes.<List<Member>>ask(reply -> first.defaultShard().membership().remove(ids.get(3), reply));
      return true;
    } catch (ConcordException refused) {
      assertThat(refused.code()).isEqualTo(ErrorCode.KEYSPACE_NEEDS_MEMBER);
      return false;
    }
  }

  @Test
  void a_silent_member_without_a_successor_keeps_its_replica() {
    create(0);
    nodes.kill("n3");
    runFor(60);
    assertThat(state().members()).containsExactlyInAnyOrderElementsOf(ids);
    assertThat(state().copies()).isEqualTo(new ShardCopies(3, 4));
  }

  @Test
  void a_forced_drain_deletes_a_copy_and_the_shortage_is_reported() {
    create(0);
    var reports = new ArrayList<Map<String, ShardCopies>>();
    nodes.leader().node().placement().observeShortages(reports::add);
    change(reply -> first.placement().alter(ids.get(1), NodeDescriptor::drainedByForce, reply));
    runFor(30);
    assertThat(holders()).containsExactly("n0", "n2", "n3");
    assertThat(state().copies()).isEqualTo(new ShardCopies(3, 4));
    assertThat(reports).containsExactly(Map.of("a", new ShardCopies(3, 4)));

    change(reply -> first.placement().alter(ids.get(1), node -> node.drained(false), reply));
    runFor(40);
    assertThat(reports).hasSize(2).last().isEqualTo(Map.of());
    assertRefused(change(reply -> drain(1, reply)));
  }

  @Test
  void a_keyspace_that_is_created_during_a_drain_lacks_a_copy_until_the_removal() {
    assertThat(change(reply -> drain(3, reply))).isInstanceOf(ShardMap.class);
    create(0);
    assertThat(state().copies()).isEqualTo(new ShardCopies(3, 4));
    nodes.until("it is removed", this::removesLast);
    assertThat(state().copies()).isEqualTo(new ShardCopies(3, 3));
  }
}

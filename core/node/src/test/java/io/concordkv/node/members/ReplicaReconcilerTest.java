package io.concordkv.node.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ReplicaReconcilerTest {
  private static final long SHARD = 2;
  private static final List<String> NAMES = List.of("n0", "n1", "n2", "n3");

  private final TestNodes nodes = TestNodes.found(NAMES.size(), NodeConfig.DEFAULT);

  private Node node(String name) {
    return nodes.one(name).node();
  }

  private List<Long> ids(List<String> names) {
    return names.stream().map(name -> node(name).id()).toList();
  }

  private long leaderAt(String name) {
    return Objects.requireNonNull(node(name).hosted(SHARD)).replica().status().leader();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void a_leader_leaves_although_one_connected_member_cannot_take_over(int deaf) {
    TestNodes.create(node("n0"), "a", ids(NAMES), Reply.from(_ -> {}, _ -> {}));
    nodes.simulation.runFor(Duration.ofSeconds(10));
    long leader = leaderAt("n0");
    var others = NAMES.stream().filter(name -> node(name).id() != leader).toList();
    var hearing = others.get((deaf + 1) % others.size());
    nodes.deafen(others.get(deaf));
    nodes.simulation.runFor(Duration.ofSeconds(10));

    node(hearing).keyspaces().place("a", ids(others), Reply.from(_ -> {}, _ -> {}));
    nodes.simulation.runFor(Duration.ofSeconds(30));
    assertThat(leaderAt(hearing)).isIn(ids(others));
  }
}

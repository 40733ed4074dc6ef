package io.concordkv.node.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.TestNodes;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.raft.Role;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class StoppingMemberTest {
  private static final long SHARD = 2;
  private static final List<String> NAMES = List.of("n0", "n1", "n2");

  private final TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);

  private boolean leads(String name) {
    var shard = nodes.one(name).node().hosted(SHARD);
    return shard != null && shard.replica().status().role() == Role.LEADER;
  }

  @Test
  void the_removal_of_a_replica_may_end_the_last_transfer_of_a_stopping_member() {
    nodes
        .leader()
        .node()
        .keyspaces()
        .create("a", KeyspaceSettings.DEFAULT, Reply.from(_ -> {}, _ -> {}));
    nodes.simulation.runFor(Duration.ofSeconds(3));
    var leader = NAMES.stream().filter(this::leads).findFirst().orElseThrow();
    var others = NAMES.stream().filter(name -> !name.equals(leader)).toList();
    var stopping = nodes.one(leader).node();
    others.forEach(name -> nodes.deafen(name, SHARD));
    nodes.one(others.getFirst()).node().keyspaces().drop("a", Reply.from(_ -> {}, _ -> {}));

    nodes.stop(leader);

    assertThat(stopping.removedIn(SHARD)).isPositive();
    nodes.start(leader);
    nodes.settle();
    assertThat(nodes.one(leader).node().hosted(SHARD)).isNull();
  }
}

package io.concordkv.node.transaction;

import static io.concordkv.node.transaction.TestKeyspaces.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.Node;
import io.concordkv.node.UnsafeRecovery;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.transaction.TestKeyspaces.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// An unsafe recovery of a member whose shard map is older than a fence in one of its replicas.
final class RecoveredFenceTest {
  private final TestKeyspaces cluster = new TestKeyspaces(NodeConfig.DEFAULT);

  private Node node(String name) {
    return cluster.nodes.one(name).node();
  }

  private <T> Object outcome(Consumer<Reply<T>> call) {
    var ends = new ArrayList<Object>();
    call.accept(Reply.from(ends::add, ends::add));
    cluster.nodes.until("the call ends", () -> !ends.isEmpty());
    return ends.getFirst();
  }

  private long fence(String name, Store store) {
    var replica = Objects.requireNonNull(node(name).hosted(store.shard()));
    return replica.stateMachine().transactions().fence();
  }

  @Test
  void the_keyspace_takes_part_in_commits_again() {
    var nodes = cluster.nodes;
    var a = cluster.create("a");
    var b = cluster.create("b");
    nodes.simulation.runFor(Duration.ofSeconds(2));
    var leader = nodes.name(nodes.leader());
    var lagging = leader.equals("n0") ? "n1" : "n0";
    nodes.deafen(lagging, Node.GROUP);
    var keyspaces = node(leader).keyspaces();
    for (int i = 0; i < 20; i++) {
      assertThat(this.<ShardMap>outcome(reply -> keyspaces.alter("a", same -> same, reply)))
          .isInstanceOf(ShardMap.class);
    }
    keyspaces.drop("b", Reply.from(_ -> {}, _ -> {}));
    nodes.until("the drop has set a fence", () -> fence(lagging, b) > 0);
    long fence = fence(lagging, b);
    assertThat(node(lagging).defaultShard().stateMachine().shardMap().version())
        .isLessThan(fence - 20);
    long id = node(lagging).cluster();
    List.of("n0", "n1", "n2").forEach(nodes::kill);

    var done = new ArrayList<UnsafeRecovery.Done>();
    UnsafeRecovery.run(nodes.simulation.env(lagging), NodeConfig.DEFAULT, id, "me", done::add);
    nodes.until("it is durable", () -> !done.isEmpty());
    var _ = nodes.start(lagging);
    nodes.simulation.runFor(Duration.ofSeconds(5));

    assertThat(fence(lagging, b)).isEqualTo(fence);
    var request = cluster.request(put(a, "x", "1"), put(b, "x", "1"));
    assertThat(
            this.<CommitOutcome>outcome(
                reply -> node(lagging).transactions().commit(request, reply)))
        .isInstanceOf(CommitOutcome.Committed.class);
    assertThat(node(lagging).defaultShard().stateMachine().shardMap().version())
        .isLessThan(fence + 5);
  }
}

package io.concordkv.node.transaction;

import static io.concordkv.node.transaction.TestKeyspaces.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.Node;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.transaction.TestKeyspaces.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// The keyspace that decides about a commit.
final class CoordinatorChoiceTest {
  private final TestKeyspaces cluster = new TestKeyspaces(NodeConfig.DEFAULT);

  private Node node() {
    return cluster.nodes.one("n0").node();
  }

  private <T> T await(Consumer<Reply<T>> call) {
    var results = new ArrayList<T>();
    var failures = new ArrayList<Object>();
    call.accept(Reply.from(results::add, failures::add));
    cluster.nodes.until("the call ends", () -> !results.isEmpty() || !failures.isEmpty());
    assertThat(failures).isEmpty();
    return results.getFirst();
  }

  private Store create(String name, int replicas) {
    var settings = KeyspaceSettings.DEFAULT.withTransactions(true).withReplicas(replicas);
    ShardMap map = await(reply -> node().keyspaces().create(name, settings, reply));
    int id = Objects.requireNonNull(map.keyspace(name)).id();
    return new Store(id, map.shardsOf(id).getFirst().id());
  }

  private void alter(String name, int replicas) {
    ShardMap _ =
        await(reply -> node().keyspaces().alter(name, it -> it.withReplicas(replicas), reply));
  }

  private long coordinator(Store one, Store other) {
    var request = cluster.request(put(one, "x", "1"), put(other, "x", "1"));
    var plan =
        PartPlan.of(request, node().defaultShard().stateMachine().shardMap(), new ShardRouters());
    return plan.parts().getLast().shard();
  }

  private long revision(Store store) {
    var replica = Objects.requireNonNull(cluster.leader(store).node().hosted(store.shard()));
    return replica.stateMachine().store().revision();
  }

  @Test
  void the_keyspace_with_the_most_copies_decides_and_among_equals_the_newest() {
    var all = create("all", 0);
    var three = create("three", 3);
    var two = create("two", 2);
    var one = create("one", 1);

    assertThat(coordinator(one, two)).isEqualTo(two.shard());
    assertThat(coordinator(all, two)).isEqualTo(all.shard());
    assertThat(coordinator(all, three)).isEqualTo(three.shard());
  }

  @Test
  void a_commit_that_is_sent_again_after_a_change_of_the_copies_takes_effect_once() {
    var a = create("a", 0);
    var cache = create("cache", 1);
    var request = cluster.request(put(a, "x", "1"), put(cache, "x", "1"));
    CommitOutcome first = await(reply -> node().transactions().commit(request, reply));
    alter("a", 1);
    alter("cache", 3);
    cluster.nodes.simulation.runFor(Duration.ofSeconds(10));

    CommitOutcome again = await(reply -> node().transactions().commit(request.sentAgain(), reply));
    cluster.nodes.simulation.runFor(Duration.ofSeconds(1));
    assertThat(first).isInstanceOf(CommitOutcome.Committed.class);
    assertThat(again).isInstanceOf(CommitOutcome.Committed.class);
    assertThat(revision(a)).isEqualTo(2);
    assertThat(revision(cache)).isEqualTo(2);
  }

  @Test
  void a_keyspace_is_ranked_while_a_member_is_down() {
    var a = create("a", 0);
    var silent = cluster.nodes.name(cluster.nodes.leader()).equals("n1") ? "n2" : "n1";
    cluster.nodes.kill(silent);
    cluster.nodes.simulation.runFor(Duration.ofSeconds(5));
    var cache = create("cache", 1);

    assertThat(coordinator(a, cache)).isEqualTo(a.shard());
  }
}

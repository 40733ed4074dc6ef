package io.concordkv.node.transaction;

import static io.concordkv.node.transaction.TestKeyspaces.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.transaction.TestKeyspaces.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// What a commit over two keyspaces costs the disks of three members.
final class TransactionCostTest {
  private static final int COMMITS = 200;

  /// The time that a client needs between a response and its next commit.
  private static final Duration PAUSE = Duration.ofNanos(300_000);

  private final TestKeyspaces keyspaces = new TestKeyspaces(NodeConfig.DEFAULT);
  private final Store a = keyspaces.create("a");
  private final Store b = keyspaces.create("b");

  private long syncs() {
    return Stream.of("n0", "n1", "n2")
        .mapToLong(name -> keyspaces.nodes.simulation.disk(name).syncs())
        .sum();
  }

  private void commit(String key) {
    var outcomes = new ArrayList<CommitOutcome>();
    var gateway = keyspaces.nodes.one("n0").node().transactions();
    gateway.commit(
        keyspaces.request(put(a, key, "v"), put(b, key, "v")), Reply.from(outcomes::add, _ -> {}));
    keyspaces.nodes.until("it ends", () -> !outcomes.isEmpty());
    assertThat(outcomes.getFirst()).isInstanceOf(CommitOutcome.Committed.class);
    keyspaces.nodes.simulation.runFor(PAUSE);
  }

  /// One for the preparation and one for the decision. The outcome shares a sync with the next
  /// preparation, and the deletion of records one with a decision.
  @Test
  void a_commit_needs_two_syncs_on_each_member() {
    for (int i = 0; i < 10; i++) {
      commit("warm");
    }
    long before = syncs();
    for (int i = 0; i < COMMITS; i++) {
      commit("k" + i % 3);
    }
    double syncs = (double) (syncs() - before) / COMMITS;
    assertThat(syncs).isLessThan(2.2 * 3);
  }
}

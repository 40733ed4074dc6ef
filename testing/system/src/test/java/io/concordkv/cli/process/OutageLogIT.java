package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import org.junit.jupiter.api.Test;

/// The log of a member that outlasts an outage of the others.
final class OutageLogIT {
  @Test
  void the_log_names_the_members_that_cost_the_quorum_and_their_return() {
    try (var nodes = TestCluster.of("outage-log", 3).found()) {
      await(nodes, "leads keyspace default in term");

      nodes.member(1).stop();
      nodes.member(2).stop();
      await(nodes, "The cluster has no quorum as seen from n1. Unreachable voters: n2, n3.");
      nodes.restart(1);
      await(nodes, "The cluster has a quorum again.");

      assertThat(nodes.member(0).output()).doesNotContain("finalized");
    }
  }

  private static void await(TestCluster nodes, String line) {
    Eventually.holds(line, TestCluster.READY, () -> nodes.member(0).output().contains(line));
  }
}

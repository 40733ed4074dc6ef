package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.mvcc.Result;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class LeaseExpiryTest {
  private static final long LEASE = 7;
  private static final Duration TTL = Duration.ofSeconds(5);

  private static TestNodes withLease() {
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    var leader = nodes.leader();
    nodes.<Result>ask(
        reply -> leader.node().defaultShard().grantLease(LEASE, TTL.toSeconds(), reply));
    return nodes;
  }

  private static boolean lives(TestNodes.One at) {
    return at.node().defaultShard().stateMachine().store().lease(LEASE) != null;
  }

  @Test
  void a_lease_ends_when_its_time_is_over() {
    var nodes = withLease();
    nodes.simulation.runFor(TTL.minusMillis(10));
    assertThat(lives(nodes.leader())).isTrue();
    nodes.simulation.runFor(Duration.ofSeconds(1));
    assertThat(lives(nodes.leader())).isFalse();
  }

  @Test
  void leases_that_end_together_are_revoked_in_small_batches() {
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    var leader = nodes.leader();
    int leases = 1500;
    var granted = new int[1];
    for (int id = 1; id <= leases; id++) {
      leader.node().defaultShard().grantLease(id, 20, Reply.from(_ -> granted[0]++, _ -> {}));
    }
    nodes.until("all are granted", () -> granted[0] == leases);
    var store = leader.node().defaultShard().stateMachine().store();
    int left = leases;
    int most = 0;
    int steps = 0;
    while (left > 0) {
      assertThat(nodes.simulation.nanos()).isLessThan(Duration.ofMinutes(1).toNanos());
      nodes.simulation.step();
      int now = store.leases().size();
      most = Math.max(most, left - now);
      steps += now < left ? 1 : 0;
      left = now;
    }
    assertThat(most).as("leases that end in one step of the loop").isBetween(1, 100);
    assertThat(steps).isGreaterThanOrEqualTo(leases / 100);
  }

  @Test
  void a_leader_that_transfers_leadership_revokes_no_lease_at_its_successor() {
    var nodes = withLease();
    var old = nodes.leader();
    var heir = nodes.follower();
    nodes.simulation.runFor(TTL.minusMillis(300));
    nodes.pause(nodes.name(heir), Duration.ofMillis(600));
    old.node().defaultShard().replica().transferLeadership(heir.node().id());
    nodes.simulation.runFor(Duration.ofMillis(550));
    assertThat(old.leads()).as("still handing over when the lease runs out").isTrue();
    nodes.until("the heir leads", heir::leads);

    nodes.simulation.runFor(NodeConfig.DEFAULT.electionTimeout());
    assertThat(lives(heir)).as("whoever renews it now is told that it lives").isTrue();
    nodes.until("it ends", () -> !lives(heir));
  }
}

package io.concordkv.sim.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.Node;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.sim.standby.SimSite;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The time for retention and the reported condition, on whole members.
class ClockWatchTest {
  private static final Duration MONTH = Duration.ofDays(30);

  private final Simulation simulation = new Simulation(1).withoutFaultSites();

  private OperatedCluster start(int size, boolean watches) {
    var cluster =
        new OperatedCluster(
            simulation, "n", size, NodeConfig.builder().wal(SimSite.SMALL_LOG).build());
    if (watches) {
      cluster.watchClocks();
    }
    cluster.site.start();
    settle();
    cluster.<Boolean>ask(
        (node, reply) -> node.backups().schedule(OperatedCluster.TARGET, usual -> usual, reply));
    settle();
    return cluster;
  }

  private void settle() {
    simulation.runFor(Duration.ofSeconds(12));
  }

  private void step(String member, Duration by) {
    simulation.clock(member).jumpWall(by);
    settle();
  }

  private void skip(Duration time) {
    simulation.clock("n0").skip(time);
    settle();
  }

  private static Duration lag(Node node) {
    return Duration.ofMinutes(
        Duration.ofMillis(node.backups().nowMillis() - node.clocks().retentionMillis())
            .toMinutes());
  }

  @Test
  void a_step_is_reported_and_counts_after_a_day_also_across_restarts() {
    var cluster = start(1, true);
    assertThat(cluster.node().conditions()).isEmpty();
    step("n0", MONTH);
    assertThat(cluster.node().conditions().toString()).contains("jumped forward by 720h");
    assertThat(cluster.node().clocks().skewMillis())
        .isBetween(MONTH.toMillis() - 2, MONTH.toMillis() + 2);
    skip(Duration.ofHours(23));
    cluster.site.crash("n0");
    settle();
    assertThat(lag(cluster.node())).isEqualTo(MONTH);
    assertThat(cluster.node().conditions().toString()).contains("ahead of the last run");
    skip(Duration.ofHours(1));
    assertThat(lag(cluster.node())).isZero();
    assertThat(cluster.node().conditions()).isEmpty();
  }

  @Test
  void a_large_step_does_not_inherit_the_wait_of_a_small_one() {
    var node = start(1, true).node();
    step("n0", Duration.ofHours(2));
    skip(Duration.ofHours(1));
    step("n0", MONTH.plusSeconds(1));
    skip(Duration.ofHours(23));
    assertThat(lag(node)).isEqualTo(MONTH);
  }

  @Test
  void retention_waits_while_the_clock_is_behind() {
    var node = start(1, true).node();
    step("n0", MONTH.negated());
    assertThat(node.clocks().retentionMillis()).isZero();
    step("n0", MONTH);
    assertThat(lag(node)).isZero();
    assertThat(node.conditions()).isEmpty();
  }

  /// A client can create series before the member is ready.
  @ParameterizedTest
  @CsvSource({"1, true", "3, false"})
  void only_a_new_sole_founder_trusts_its_clock_before_it_is_ready(int size, boolean trusts) {
    var site =
        new SimSite(simulation, "n", size, NodeConfig.builder().wal(SimSite.SMALL_LOG).build());
    var trusting = new ArrayList<Boolean>();
    site.onOpened((env, node) -> {
      node.watchClocks(_ -> {});
      env.loop().post(() -> trusting.add(node.clocks().retentionMillis() > 0));
    });
    site.start();
    settle();
    assertThat(trusting).hasSize(size).containsOnly(trusts);
    trusting.clear();
    site.crash("n0");
    settle();
    assertThat(trusting).as("after a restart").containsExactly(false);
  }

  @Test
  void a_member_without_a_record_waits_for_an_hour() {
    var cluster = start(1, false);
    cluster.watchClocks();
    cluster.site.crash("n0");
    settle();
    step("n0", MONTH);
    assertThat(cluster.node().clocks().retentionMillis()).isZero();
    step("n0", MONTH.negated());
    skip(Duration.ofHours(1));
    assertThat(lag(cluster.node())).isZero();
    assertThat(cluster.node().conditions()).isEmpty();
  }

  @Test
  void a_member_without_a_record_compares_its_clock_with_the_last_upload() {
    var cluster = start(1, false);
    cluster.watchClocks();
    cluster.site.crash("n0");
    step("n0", MONTH);
    skip(Duration.ofHours(2));
    assertThat(cluster.node().conditions().toString()).contains("ahead of the last run");
    assertThat(lag(cluster.node())).isEqualTo(MONTH);
    step("n0", MONTH.negated());
    assertThat(cluster.node().conditions()).isEmpty();
  }

  @Test
  void the_other_members_expose_a_clock_that_was_always_wrong_and_confirm_its_correction() {
    step("n0", MONTH);
    var nodes = start(3, true).site.nodes();
    assertThat(nodes).map(node -> node.conditions().size()).containsExactly(1, 0, 0);
    assertThat(nodes)
        .map(node -> node.clocks().retentionMillis() > 0)
        .containsExactly(false, true, true);
    step("n0", MONTH.negated());
    assertThat(nodes).allMatch(node -> node.conditions().isEmpty() && lag(node).isZero());
  }

  @Test
  void the_time_for_bumps_and_revocations_ignores_a_clock_that_is_behind() {
    step("n0", MONTH.negated());
    var nodes = start(3, true).site.nodes();
    long now = nodes.getLast().backups().nowMillis();
    assertThat(nodes.getFirst().clocks().latestMillis())
        .as("by the median")
        .isGreaterThan(now - 1000);
    step("n2", MONTH.multipliedBy(-2));
    assertThat(nodes.getLast().clocks().latestMillis()).as("by the steady time").isGreaterThan(now);
  }
}

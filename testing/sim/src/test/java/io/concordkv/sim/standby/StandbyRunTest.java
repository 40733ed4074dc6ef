package io.concordkv.sim.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.testkit.Repetitions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("heavy")
class StandbyRunTest {
  @Test
  void the_service_moves_between_two_clusters_under_faults() {
    var report = StandbyRun.run(1, _ -> {});
    assertThat(report.violation()).isNull();
    assertThat(report.marks()).contains("backup/opened");
  }

  @Test
  void a_transaction_that_a_failover_completes_gets_an_unused_revision() {
    // Each change of the timing moves the open transactions to other seeds.
    boolean reached = false;
    for (long seed = 810231; seed < 810260 && !reached; seed++) {
      var report = StandbyRun.run(seed, _ -> {});
      assertThat(report.violation()).as("seed " + seed).isNull();
      reached = report.marks().contains("backup/settling");
    }
    assertThat(reached).isTrue();
  }

  @Test
  @Tag("long")
  void more_seeds_pass_and_repeat() {
    for (long seed : Repetitions.sample(10, 2, 20).toArray()) {
      assertThat(StandbyRun.run(seed, _ -> {}).violation()).as("seed " + seed).isNull();
    }
    assertThat(StandbyRun.run(2, _ -> {}).trace()).isEqualTo(StandbyRun.run(2, _ -> {}).trace());
  }
}

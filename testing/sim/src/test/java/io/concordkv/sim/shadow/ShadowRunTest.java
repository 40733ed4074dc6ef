package io.concordkv.sim.shadow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("heavy")
class ShadowRunTest {
  @Test
  void migrations_survive_a_careless_operator() {
    var marks = new TreeSet<String>();
    for (long seed = 1; seed <= 20; seed++) {
      var report = ShadowRun.run(seed, _ -> {});
      assertThat(report.violation()).as("seed " + seed).isNull();
      marks.addAll(report.marks());
    }
    assertThat(marks).contains("shadow/switch", "shadow/rollback", "shadow/force/INCOMPLETE");
  }

  /// These seeds lose the responses to commands that have taken effect.
  @Test
  void migrations_survive_unknown_outcomes() {
    for (long seed = 24; seed <= 74; seed += 10) {
      assertThat(ShadowRun.run(seed, _ -> {}).violation()).as("seed " + seed).isNull();
    }
  }

  @Test
  void a_waiting_switch_reports_no_success_after_a_forced_rollback() {
    assertThat(ShadowRun.run(77122, _ -> {}).violation()).isNull();
  }

  @Test
  void a_switch_need_not_find_an_etcd_that_has_moved_before_a_forced_rollback() {
    assertThat(ShadowRun.run(16031, _ -> {}).violation()).isNull();
  }

  @Test
  void a_seed_repeats_its_run() {
    var first = new ArrayList<String>();
    var second = new ArrayList<String>();
    assertThat(ShadowRun.run(21, first::add).trace())
        .isEqualTo(ShadowRun.run(21, second::add).trace());
    assertThat(second).isNotEmpty().isEqualTo(first);
  }
}

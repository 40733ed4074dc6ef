package io.concordkv.sim.operator;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("heavy")
class OperatorRunTest {
  @Test
  void reports_of_success_hold_after_commands_in_any_order() {
    for (long seed : new long[] {1, 2, 116}) {
      var report = OperatorRun.run(seed, _ -> {});
      assertThat(report.violation()).as("seed " + seed).isNull();
      assertThat(report.batches()).isPositive();
    }
  }

  @Test
  void a_clone_and_reverted_disks_do_not_write_to_the_repository() {
    var report = OperatorRun.run(3, _ -> {});
    assertThat(report.violation()).isNull();
    assertThat(report.marks()).contains("operator/cloned", "operator/disks-reverted");
  }

  @Test
  void a_clone_of_a_primary_does_not_change_the_pair() {
    var report = OperatorRun.run(8, _ -> {});
    assertThat(report.violation()).isNull();
    assertThat(report.marks()).contains("operator/primary-cloned");
  }

  @Test
  @Tag("long")
  void repositories_that_are_copied_together_have_a_fork() {
    var report = OperatorRun.run(31, _ -> {});
    assertThat(report.violation()).isNull();
    assertThat(report.marks()).contains("operator/forked");
  }

  @Test
  @Tag("long")
  void a_replaced_keyspace_does_not_return_after_the_drop_of_its_successor() {
    assertThat(OperatorRun.run(3258, _ -> {}).violation()).isNull();
  }

  @Test
  void a_state_has_all_earlier_writes_and_no_later_one() {
    var timeline = new KeyTimeline();
    timeline.begin(10, Map.of("a", Set.of("old")));
    timeline.sent("a", "new", 20).accept(30);
    var before = Map.of("a", Set.of("old"));
    var after = Map.of("a", Set.of("old", "new"));
    assertThat(timeline.difference(25, 25, before) + timeline.difference(25, 25, after)).isEmpty();
    assertThat(timeline.difference(31, 31, before)).isEqualTo("a lacks 1 keys [new]");
    assertThat(timeline.difference(19, 19, after)).isEqualTo("a should not have 1 keys [new]");
  }
}

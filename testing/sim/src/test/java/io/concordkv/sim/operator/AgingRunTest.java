package io.concordkv.sim.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.testkit.Repetitions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("heavy")
class AgingRunTest {
  @Test
  @Tag("scaled")
  void steps_of_wall_clocks_lose_no_write_and_no_retained_backup() {
    Repetitions.seeds(1, 6)
        .forEach(seed -> {
          var report = AgingRun.run(seed, Repetitions.of(12, 90), _ -> {});
          assertThat(report.violation()).as("seed " + seed).isNull();
          assertThat(report.marks()).contains("aging/pruned", "aging/exact");
        });
  }
}

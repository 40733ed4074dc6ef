package io.concordkv.sim.mutant;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ControlRunsTest {
  private final List<String> runs = new ArrayList<>();
  private final ControlRuns controls =
      new ControlRuns(swarm ->
          (seed, _) -> {
            runs.add(swarm.word() + " " + seed);
            return new SeedResult(0, 0, 0, 0, seed == 7 ? "I2" : "", "");
          });

  @Test
  void each_seed_of_a_swarm_runs_once() {
    assertThat(controls.passes(SwarmKind.CLUSTER, 1, 30)).isTrue();
    assertThat(controls.passes(SwarmKind.CLUSTER, 1, 30)).isTrue();
    assertThat(controls.passes(SwarmKind.STORE, 1, 30)).isTrue();

    assertThat(runs).containsExactly("cluster 1", "store 1");
    assertThat(controls.alarms()).isEmpty();
  }

  @Test
  void a_seed_that_fails_without_a_mutant_is_reported() {
    assertThat(controls.passes(SwarmKind.CLUSTER, 7, 30)).isFalse();

    assertThat(controls.alarms()).singleElement().asString().contains("CLUSTER", "seed=7", "I2");
  }
}

package io.concordkv.sim.mutant;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The order of the seeds and the result of a series, with a fake simulator.
class MutantSeriesResultTest {
  private static final long NO_SEED = -1;

  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private final List<Long> tried = new ArrayList<>();

  @Test
  void the_recorded_seed_runs_first() throws InterruptedException {
    assertThat(passes(900, NO_SEED, patch("Seed: 900"))).isTrue();

    assertThat(tried).containsExactly(900L);
    assertThat(output.toString(UTF_8)).contains("| R1-planted | I2 | 1 |", "| 900 |");
  }

  @Test
  void the_range_follows_a_recorded_seed_that_notices_nothing() throws InterruptedException {
    assertThat(passes(3, NO_SEED, patch("Seed: 2"))).isTrue();

    assertThat(tried).containsExactly(2L, 1L, 3L);
  }

  @Test
  void a_survivor_fails_the_series() throws InterruptedException {
    assertThat(passes(NO_SEED, NO_SEED, patch(""))).isFalse();

    assertThat(tried).containsExactly(1L, 2L, 3L, 4L);
    assertThat(output.toString(UTF_8)).contains("1 mutants, 1 survived");
  }

  @Test
  void an_alarm_without_the_mutant_fails_the_series() throws InterruptedException {
    assertThat(passes(900, 900, patch("Seed: 900"))).isFalse();

    assertThat(output.toString(UTF_8)).contains("R1-planted also fails without it");
  }

  @Test
  void a_series_without_mutants_fails() throws InterruptedException {
    assertThat(passes(1, NO_SEED)).isFalse();
  }

  @Test
  void a_recorded_seed_must_be_a_number() {
    assertThatThrownBy(() -> patch("Seed: 1-3"))
        .isInstanceOf(MutantPatch.Mismatch.class)
        .hasMessageContaining("not a number: 1-3");
  }

  private boolean passes(long failsWithMutant, long failsWithout, MutantPatch... patches)
      throws InterruptedException {
    var series =
        new MutantSeries(
            new PrintStream(output, true, UTF_8),
            new SeedRange(1, 4, 30),
            _ ->
                (seed, _) -> {
                  tried.add(seed);
                  return result(seed == failsWithMutant);
                },
            new ControlRuns(_ -> (seed, _) -> result(seed == failsWithout)));
    return series.run(List.of(patches), 1);
  }

  private static SeedResult result(boolean fails) {
    return new SeedResult(0, 0, 0, 0, fails ? "I2" : "", "");
  }

  private static MutantPatch patch(String header) {
    return MutantPatch.parse(
        "R1-planted",
        """
        Row: R1
        Bug: planted
        Check: I2
        %s

        --- a/lib/raft/src/main/java/io/concordkv/raft/Planted.java
        +++ b/lib/raft/src/main/java/io/concordkv/raft/Planted.java
        @@ -1,1 +1,1 @@
        -a
        +b
        """
            .formatted(header));
  }
}

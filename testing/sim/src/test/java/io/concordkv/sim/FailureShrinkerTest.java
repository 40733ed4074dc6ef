package io.concordkv.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.sim.cluster.RunSetup;
import io.concordkv.sim.cluster.SwarmToggle;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FailureShrinkerTest {
  private static final String CHECK = "I1 election-safety";
  private static final RunSetup WHOLE = RunSetup.of(7, 0, Duration.ofSeconds(30));
  private static final List<Integer> FAULTS = IntStream.rangeClosed(1, 40).boxed().toList();

  @Test
  void only_necessary_faults_remain() {
    var smallest = shrink(setup -> setup.keeps(3) && setup.keeps(17) && setup.keeps(18), 300);

    assertThat(smallest.keep()).containsExactly(3, 17, 18);
  }

  @Test
  void a_failure_without_a_cause_keeps_no_fault() {
    assertThat(shrink(_ -> true, 300).keep()).isEmpty();
  }

  @Test
  void nodes_clients_time_and_toggles_are_reduced() {
    var smallest =
        shrink(
            setup ->
                (setup.nodes() == 0 || setup.nodes() >= 3)
                    && setup.clients() != 0
                    && setup.chaos().toSeconds() >= 4
                    && !setup.off().contains(SwarmToggle.LEASES),
            300);

    assertThat(smallest.nodes()).isEqualTo(3);
    assertThat(smallest.clients()).isEqualTo(1);
    assertThat(smallest.chaos()).isLessThan(Duration.ofSeconds(7));
    assertThat(smallest.off()).contains(SwarmToggle.COMPACTIONS).doesNotContain(SwarmToggle.LEASES);
  }

  @Test
  void a_run_that_fails_another_check_is_not_accepted() {
    var shrink =
        new FailureShrinker(
            setup -> setup.keeps(5) ? CHECK : "I16 converges", _ -> FAULTS, WHOLE, CHECK, 300);

    assertThat(shrink.smallest().keep()).containsExactly(5);
  }

  @Test
  void shrinking_stops_at_its_limit_of_runs() {
    var needed = new TreeSet<>(FAULTS);
    var shrink =
        new FailureShrinker(
            setup -> setup.keep() == null || setup.keep().containsAll(needed) ? CHECK : null,
            _ -> FAULTS,
            WHOLE,
            CHECK,
            20);
    shrink.smallest();

    assertThat(shrink.runs()).isEqualTo(20);
  }

  private static RunSetup shrink(Predicate<RunSetup> fails, int runs) {
    var shrink =
        new FailureShrinker(
            setup -> fails.test(setup) ? CHECK : null, _ -> FAULTS, WHOLE, CHECK, runs);
    return shrink.smallest();
  }
}

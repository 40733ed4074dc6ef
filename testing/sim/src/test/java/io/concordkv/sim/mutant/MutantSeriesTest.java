package io.concordkv.sim.mutant;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/// A few mutants that are noticed soon. `make mutants` runs all of them.
@Tag("heavy")
class MutantSeriesTest {
  private static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));
  private static final SeedRange SEEDS = new SeedRange(1, 12, 15);

  @TestFactory
  Stream<DynamicTest> the_simulator_notices_a_planted_bug() {
    return noticed("M4");
  }

  @Tag("long")
  @TestFactory
  Stream<DynamicTest> the_simulator_notices_more_planted_bugs() {
    return noticed("R1", "R26", "M6");
  }

  private static Stream<DynamicTest> noticed(String... rows) {
    var forge = new MemoryCompiler();
    return MutantPatch.all(ROOT.resolve("testing/sim/mutants")).stream()
        .filter(patch -> Stream.of(rows).anyMatch(patch.row()::equals))
        .map(patch ->
            DynamicTest.dynamicTest(
                patch.name(),
                () -> {
                  var world =
                      new MutatedSimulator(forge.compile(patch.mutated(ROOT)), patch.swarm());
                  var result =
                      MutantResult.run(
                          patch.name(),
                          seed -> world.run(seed, SEEDS.seconds()),
                          patch.seeds(SEEDS));
                  assertThat(result.survived()).isFalse();
                }));
  }

  @Tag("long")
  @Test
  void a_run_without_a_planted_bug_has_the_same_trace() {
    var here = new SeedRun().apply(7L, 5L);
    assertThat(new MutatedSimulator(Map.of(), SwarmKind.CLUSTER).run(7, 5)).isEqualTo(here);
    assertThat(here.noticed()).isFalse();
  }
}

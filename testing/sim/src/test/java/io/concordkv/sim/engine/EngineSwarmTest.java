package io.concordkv.sim.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.testkit.Repetitions;
import java.util.ArrayList;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/// Some fixed seeds of the swarm for engines. `make sim-engines` runs many.
@Tag("heavy")
class EngineSwarmTest implements SwarmContract {
  /// A checkpoint meets a damaged table and ends the process.
  private static final long DAMAGED_CHECKPOINT = 7_000_346;

  @Override
  public EngineReport run(long seed, @Nullable String engine) {
    return EngineRun.run(seed, engine);
  }

  @Override
  public String target() {
    return "sim-engines";
  }

  @TestFactory
  Stream<DynamicTest> an_engine_passes_all_checks() {
    return LongStream.rangeClosed(1, 15).mapToObj(this::passes);
  }

  @Tag("long")
  @TestFactory
  Stream<DynamicTest> an_engine_passes_all_checks_with_more_seeds() {
    return LongStream.concat(Repetitions.sample(3, 16, 60), LongStream.of(DAMAGED_CHECKPOINT))
        .mapToObj(this::passes);
  }

  @Test
  void the_first_seeds_have_all_engines_and_all_faults() {
    var engines = new TreeSet<String>();
    var troubles = new TreeSet<EngineFault>();
    for (long seed = 1; seed <= 60; seed++) {
      var setup = EngineSetup.draw(seed, null);
      engines.add(setup.engine());
      troubles.addAll(setup.troubles());
    }
    assertThat(engines).hasSize(8);
    assertThat(troubles).containsExactly(EngineFault.values());
  }

  @Tag("long")
  @Test
  void seeds_have_faults_and_complete_work() {
    int crashes = 0;
    int faults = 0;
    for (long seed = 1; seed <= 10; seed++) {
      var report = EngineRun.run(seed, "lsm");
      assertThat(report.batches()).isGreaterThan(10);
      crashes += report.crashes();
      faults += report.faults();
    }
    assertThat(crashes).isGreaterThan(10);
    assertThat(faults).isGreaterThan(10);
  }

  @Test
  void a_story_has_the_events_of_a_run() {
    var lines = new ArrayList<String>();
    var report = EngineRun.tell(3, "bplustree", lines::add);

    assertThat(report.violation()).isNull();
    assertThat(lines.getFirst()).contains("engine=bplustree");
    assertThat(lines).anyMatch(line -> line.contains("changes, mark"));
  }
}

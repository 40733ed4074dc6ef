package io.concordkv.sim.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.sim.engine.EngineReport;
import io.concordkv.sim.engine.SwarmContract;
import io.concordkv.testkit.Repetitions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/// Some seeds of the swarm for embedded stores: those that once showed a defect, and the first
/// ones. `make sim-stores` runs many.
@Tag("heavy")
class StoreSwarmTest implements SwarmContract {
  private static final Path BANK =
      Path.of(System.getProperty("concord.root", "../..")).resolve("testing/sim/store-seeds.txt");

  /// The replay of the log took the disk space that the log needed, and the store did not open.
  private static final long NO_ROOM_TO_OPEN = 60_006;

  @Override
  public EngineReport run(long seed, @Nullable String engine) {
    return StoreRun.run(seed, engine);
  }

  @Override
  public String target() {
    return "sim-stores";
  }

  @TestFactory
  Stream<DynamicTest> a_store_passes_all_checks() {
    return LongStream.rangeClosed(1, 4).mapToObj(this::passes);
  }

  @Tag("long")
  @TestFactory
  Stream<DynamicTest> a_store_passes_all_checks_with_more_seeds() {
    return LongStream.concat(Repetitions.sample(3, 5, 24), LongStream.of(NO_ROOM_TO_OPEN))
        .mapToObj(this::passes);
  }

  @Tag("long")
  @TestFactory
  Stream<DynamicTest> a_seed_that_once_showed_a_defect_passes() throws IOException {
    return Files.readAllLines(BANK).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(line -> passes(Long.parseLong(line)));
  }

  @Test
  void the_first_seeds_have_all_engines_and_all_faults() {
    var engines = new TreeSet<String>();
    var troubles = new TreeSet<StoreFault>();
    for (long seed = 1; seed <= 60; seed++) {
      var setup = StoreSetup.draw(seed, null);
      engines.add(setup.options().engine());
      troubles.addAll(setup.troubles());
    }
    assertThat(engines).hasSize(8);
    assertThat(troubles).containsExactly(StoreFault.values());
  }

  @Tag("long")
  @Test
  void seeds_have_faults_and_complete_work() {
    int crashes = 0;
    int faults = 0;
    var marks = new TreeSet<String>();
    for (long seed = 1; seed <= 20; seed++) {
      var report = StoreRun.run(seed, null);
      assertThat(report.batches()).isPositive();
      crashes += report.crashes();
      faults += report.faults();
      marks.addAll(report.marks());
    }
    assertThat(crashes).isGreaterThan(10);
    assertThat(faults).isGreaterThan(10);
    assertThat(marks)
        .contains("store/conflict", "store/gave-way", "store/lock-timeout", "store/restored");
  }

  @Test
  void a_story_has_the_events_of_a_run() {
    var lines = new ArrayList<String>();
    var report = StoreRun.tell(3, "lsm", lines::add);

    assertThat(report.violation()).isNull();
    assertThat(lines.getFirst()).contains("Options[lsm,");
    assertThat(lines).anyMatch(line -> line.contains("opened at"));
  }
}

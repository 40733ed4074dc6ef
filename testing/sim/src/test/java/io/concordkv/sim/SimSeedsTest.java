package io.concordkv.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.sim.cluster.RunSetup;
import io.concordkv.testkit.Repetitions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/// A few fixed seeds of the simulator. `make sim` runs many.
@Tag("heavy")
class SimSeedsTest {
  private static final Duration CHAOS = Duration.ofSeconds(20);

  /// The runs of three nodes, which several tests look at.
  private static final Map<Long, SimReport> OF_THREE = new ConcurrentHashMap<>();

  @TestFactory
  Stream<DynamicTest> a_cluster_passes_all_checks() {
    return Stream.concat(
        LongStream.rangeClosed(1, 3).mapToObj(seed -> keepsItsPromises(seed, 3)),
        Stream.of(keepsItsPromises(1, 5)));
  }

  @Tag("long")
  @TestFactory
  Stream<DynamicTest> a_cluster_passes_all_checks_with_more_seeds() {
    return Stream.concat(
        Repetitions.sample(5, 4, 8).mapToObj(seed -> keepsItsPromises(seed, 3)),
        Repetitions.sample(5, 2, 6).mapToObj(seed -> keepsItsPromises(seed, 5)));
  }

  @Test
  void a_cluster_with_keyspaces_and_transactions_passes_all_checks() {
    var setup = setup("1 NODES=3 SECONDS=2 ON=keyspaces,transactions");
    assertThat(SimRun.run(setup).violation()).as(setup.command()).isNull();
  }

  @Tag("long")
  @TestFactory
  Stream<DynamicTest> a_seed_that_once_failed_passes() throws IOException {
    return Repetitions.sample(5, onceFailed().toList()).stream().map(SimSeedsTest::passes);
  }

  private static Stream<RunSetup> onceFailed() throws IOException {
    return Files.readAllLines(Path.of("seeds.txt")).stream()
        .map(String::strip)
        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
        .map(SimSeedsTest::setup);
  }

  private static RunSetup setup(String line) {
    var words = Arrays.asList(line.split(" +", -1));
    return RunSetup.parse(Long.parseLong(words.getFirst()), words.subList(1, words.size()));
  }

  private static DynamicTest passes(RunSetup setup) {
    return DynamicTest.dynamicTest(
        setup.command(),
        () -> assertThat(SimRun.run(setup).violation()).as(setup.command()).isNull());
  }

  @Test
  void the_same_seed_makes_the_same_run() {
    var first = SimRun.run(42, 3, CHAOS);
    var second = SimRun.run(42, 3, CHAOS);
    assertThat(second.trace()).isEqualTo(first.trace());
    assertThat(second.events()).isEqualTo(first.events());
    assertThat(SimRun.run(43, 3, CHAOS).trace()).isNotEqualTo(first.trace());
  }

  @Test
  void seeds_have_faults_and_complete_work() {
    long calls = 0;
    long commits = 0;
    int faults = 0;
    int elections = 0;
    for (long seed = 1; seed <= 3; seed++) {
      var report = run(seed, 3);
      calls += report.calls();
      commits += report.commits();
      faults += report.faults();
      elections += report.elections();
    }
    assertThat(calls).isGreaterThan(300);
    assertThat(commits).isGreaterThan(300);
    assertThat(faults).isGreaterThan(10);
    assertThat(elections).isGreaterThan(5);
  }

  @Tag("long")
  @Test
  void members_are_removed_in_some_of_the_first_seeds() {
    var marks = new TreeSet<String>();
    for (long seed = 1; seed <= 12 && !marks.contains("raft/member-removed"); seed++) {
      marks.addAll(SimRun.run(seed, 0, CHAOS).marks());
    }
    assertThat(marks).contains("raft/member-removed");
  }

  @Test
  void unlimited_damage_causes_missing_but_no_wrong_answers() {
    var setup = setup("1 BEYOND=1 SECONDS=10");
    assertThat(SimRun.run(setup).violation()).as(setup.command()).isNull();
  }

  @Tag("long")
  @TestFactory
  Stream<DynamicTest> unlimited_damage_causes_no_wrong_answers_in_longer_runs() {
    return Repetitions.sample(4, 1, 4)
        .mapToObj(seed -> passes(setup(seed + " BEYOND=1 SECONDS=20")));
  }

  @Test
  void a_removed_fault_does_not_change_the_others() {
    var whole = RunSetup.of(8, 5, CHAOS);
    var all = SimRun.faults(whole);
    var some = SimRun.faults(whole.keeping(Set.of(2, 5)));
    assertThat(all).hasSizeGreaterThan(5);
    assertThat(some).containsExactly(all.get(1), all.get(4));
  }

  @Test
  void a_story_has_the_events_of_a_run(@TempDir Path directory) throws IOException {
    var file = directory.resolve("story.txt");
    SimRun.tell(RunSetup.of(3, 3, Duration.ofSeconds(3)), file);

    assertThat(Files.readString(file))
        .startsWith("make sim SEEDS=3 NODES=3 SECONDS=3.0\npassed\n")
        .contains("fault 1 at ", "| L t", "sequenceDiagram")
        .containsPattern("n\\d -> n\\d: Append t")
        .containsPattern("n\\d->>n\\d: ");
  }

  private static SimReport run(long seed, int nodes) {
    return nodes == 3
        ? OF_THREE.computeIfAbsent(seed, _ -> SimRun.run(seed, nodes, CHAOS))
        : SimRun.run(seed, nodes, CHAOS);
  }

  private static DynamicTest keepsItsPromises(long seed, int nodes) {
    return DynamicTest.dynamicTest(
        "seed " + seed,
        () -> {
          assertThat(run(seed, nodes).violation())
              .as("make sim SEEDS=%s NODES=%s SECONDS=20", seed, nodes)
              .isNull();
        });
  }
}

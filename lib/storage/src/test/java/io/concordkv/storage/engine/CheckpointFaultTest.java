package io.concordkv.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.testkit.SimDisk.Call;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// File errors during a checkpoint stop the checkpoint, not the engine.
final class CheckpointFaultTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final SimEnv env = simulation.env("n");
  private final List<Boolean> done = new ArrayList<>();
  private final List<FileException> refusals = new ArrayList<>();

  static List<String> engines() {
    return Engines.installed().names();
  }

  private Engine open(String name) {
    var engine = Engines.installed().open(env, name, "engine", Map.of());
    for (int i = 1; i <= 300; i++) {
      engine.write(new WriteBatch().put(Bytes.of("key-" + i), Bytes.of("value-" + i)).mark(i));
    }
    engine.flush();
    simulation.runFor(LONG);
    return engine;
  }

  private void copy(Engine engine, String target) {
    done.clear();
    refusals.clear();
    engine.checkpoint(target, () -> done.add(true), refusals::add);
    simulation.runFor(LONG);
  }

  private static void goesOn(Engine engine) {
    engine.write(new WriteBatch().put(Bytes.of("key-1"), Bytes.of("later")).mark(301));
    assertThat(engine.get(Bytes.of("key-1"))).isEqualTo(Bytes.of("later"));
    assertThat(engine.get(Bytes.of("key-300"))).isEqualTo(Bytes.of("value-300"));
  }

  @ParameterizedTest
  @MethodSource("engines")
  void a_failed_write_or_sync_is_reported_and_leaves_no_file(String name) {
    try (var engine = open(name)) {
      for (var call : List.of(Call.WRITE, Call.SYNC)) {
        int failures = 0;
        for (boolean failed = true; failed; ) {
          simulation.disk("n").failNth(call, failures + 1);
          copy(engine, "copies/" + call + failures);
          failed = simulation.disk("n").hasFailed(call);
          assertThat(refusals).as("%s %d", call, failures).hasSize(failed ? 1 : 0);
          assertThat(done).as("%s %d", call, failures).hasSize(failed ? 0 : 1);
          if (failed) {
            failures++;
            assertThat(simulation.disk("n").paths())
                .noneMatch(path -> path.startsWith("copies/" + call));
          }
        }
        assertThat(failures).isPositive();
      }
      goesOn(engine);
    }
  }

  @ParameterizedTest
  @MethodSource("engines")
  void a_file_in_place_of_a_directory_is_reported(String name) {
    try (var engine = open(name)) {
      env.files().open("taken", FileSystem.Mode.CREATE).close();
      copy(engine, "taken/copy");
      assertThat(refusals).hasSize(1);
      assertThat(done).isEmpty();
      goesOn(engine);
    }
  }
}

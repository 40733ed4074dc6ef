package io.concordkv.embedded.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.env.Workers.Lane;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

final class EngineEnvTest {
  /// A migration deletes the files of an engine only then.
  @Test
  void it_is_idle_after_its_jobs_and_the_jobs_that_they_start() {
    var simulation = new Simulation(1);
    var env = new EngineEnv(simulation.env("n"));
    var events = new ArrayList<String>();
    env.whenIdle(() -> events.add("idle"));
    env.run(
        Lane.BACKGROUND,
        () -> events.add("first"),
        env.loop(),
        _ -> env.run(Lane.BACKGROUND, () -> events.add("second"), env.loop(), _ -> {}));
    env.whenIdle(() -> events.add("idle again"));
    simulation.runFor(Duration.ofSeconds(10));
    assertThat(events).containsExactly("idle", "first", "second", "idle again");
  }
}

package io.concordkv.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.testkit.PowerCut;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A process that dies may leave a file whose name is not durable. The next opening must sync the
/// name before anything relies on it, since the log is trimmed by the engine's mark.
final class OpenedIsDurableTest {
  private static final String NODE = "n1";
  private static final int DRAWS = 8;

  private final Engines engines = Engines.installed();

  static List<String> engines() {
    return Engines.installed().names();
  }

  @ParameterizedTest
  @MethodSource("engines")
  void an_engine_reopened_after_a_kill_survives_a_power_cut(String name) {
    int kills = 0;
    for (int operation = 1; kills == operation - 1; operation++) {
      boolean killed = false;
      for (int draw = 0; draw < DRAWS; draw++) {
        killed = check(name, operation, new Simulation(100L * operation + draw));
      }
      kills += killed ? 1 : 0;
    }
    assertThat(kills).isGreaterThan(2);
  }

  /// Returns whether the run had such an operation.
  private boolean check(String name, int operation, Simulation simulation) {
    simulation.withoutFaultSites();
    var env = simulation.env(NODE);
    var engine = open(env, name);
    engine.write(batch(1));
    save(simulation, name, engine);
    engine.write(batch(2));
    simulation.disk(NODE).killAtOperation(operation);
    boolean killed = false;
    try {
      save(simulation, name, engine);
    } catch (PowerCut _) {
      killed = true;
    }
    killed |= !env.alive();
    simulation.disk(NODE).spare();
    long mark = open(simulation.env(NODE), name).mark();
    simulation.powerCut(NODE);
    assertThat(open(simulation.env(NODE), name).mark())
        .as("%s, killed at operation %d", name, operation)
        .isGreaterThanOrEqualTo(mark);
    return killed;
  }

  private Engine open(Env env, String name) {
    return engines.open(env, name, "engine", new TreeMap<>());
  }

  private void save(Simulation simulation, String name, Engine engine) {
    if (engines.provider(name).durable()) {
      engine.sync();
    } else {
      engine.checkpoint("engine", () -> {}, failed -> {});
      simulation.runFor(Duration.ofSeconds(1));
    }
  }

  private static WriteBatch batch(long mark) {
    return new WriteBatch().put(Bytes.of("key"), Bytes.of("value " + mark)).mark(mark);
  }
}

package io.concordkv.sim.engine;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;

/// The common tests of the swarms for engines and for embedded stores.
public interface SwarmContract {
  /// Runs a seed with that engine; null lets the seed choose one.
  EngineReport run(long seed, @Nullable String engine);

  /// The make target that runs a seed.
  String target();

  @Test
  default void the_same_seed_makes_the_same_run() {
    var first = run(42, null);
    assertThat(run(42, null).trace()).isEqualTo(first.trace());
    assertThat(run(43, null).trace()).isNotEqualTo(first.trace());
  }

  default DynamicTest passes(long seed) {
    return DynamicTest.dynamicTest(
        "seed " + seed,
        () ->
            assertThat(run(seed, null).violation())
                .as("make %s SEEDS=%s", target(), seed)
                .isNull());
  }
}

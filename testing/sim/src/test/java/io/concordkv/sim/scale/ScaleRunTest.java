package io.concordkv.sim.scale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("heavy")
class ScaleRunTest {
  private static ScaleRun.Loads measure(int nodes, int twoShardPercent) {
    var loads = ScaleRun.measure(1, nodes, twoShardPercent, Duration.ofMillis(250));
    assertThat(loads.failed()).isZero();
    assertThat(loads.full().meanBusy()).as("the nodes limit the rate").isGreaterThan(0.9);
    assertThat(loads.light().meanBusy()).as("the nodes have time left").isLessThan(0.75);
    assertThat(loads.light().busiestToMean()).isBetween(1.0, 1.3);
    return loads;
  }

  @Tag("long")
  @Test
  void puts_grow_with_the_number_of_nodes() {
    var three = measure(3, 0);
    var seven = measure(7, 0);

    assertThat(seven.ofLinear(three)).isGreaterThan(0.9);
    assertThat(seven.full().entriesPerWrite()).isCloseTo(1, withinPercentage(5));
  }

  @Test
  void writes_with_commits_over_two_shards_grow_with_the_number_of_nodes() {
    var three = measure(3, 10);
    var seven = measure(7, 10);

    assertThat(seven.ofLinear(three)).isGreaterThan(0.8);
    assertThat(seven.full().entriesPerWrite()).isBetween(1.15, 1.35);
  }

  @Test
  void sizes_have_any_order_and_separator() {
    assertThat(ScaleSim.sizes(" 12, 3;48 96,")).containsExactly(3, 12, 48, 96);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ",", "2,3", "3,257", "three"})
  void impossible_sizes_are_refused(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> ScaleSim.sizes(text));
  }
}

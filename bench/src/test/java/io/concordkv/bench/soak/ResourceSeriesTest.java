package io.concordkv.bench.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ResourceSeriesTest {
  private static boolean grows(IntToDoubleFunction sample) {
    var series = new ResourceSeries("heap", 4, 0.05);
    IntStream.range(0, 90).mapToDouble(sample).forEach(series.samples::add);
    return series.grows();
  }

  @Test
  void a_warm_up_a_sawtooth_and_a_late_peak_are_no_growth() {
    assertThat(grows(round -> Math.min(round, 30))).isFalse();
    assertThat(grows(round -> 30 + 5 * (round % 17))).isFalse();
    assertThat(grows(round -> round > 85 ? 200 : 30)).isFalse();
  }

  @Test
  void a_small_leak_is_found_below_a_large_sawtooth() {
    assertThat(grows(round -> 30 + 5 * (round % 17) + 0.3 * round)).isTrue();
  }
}

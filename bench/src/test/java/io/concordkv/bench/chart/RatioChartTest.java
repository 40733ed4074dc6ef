package io.concordkv.bench.chart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.concordkv.bench.chart.RatioChart.Bar;
import java.util.List;
import org.junit.jupiter.api.Test;

class RatioChartTest {
  private static final String RUN =
      """
      | | unit | concordkv | etcd | ratio |
      | the same, seconds 10 to 20 | puts/s | 1,000 | 2,000 | 0.50 |
      | an idle node, resident memory | MB | 120 | 30.0 | 4.00 |
      | get | 1 | concordkv | 2,000 | 0.50 | 1.00 | 100.0 |  |  | 0 |
      | get | 1 | etcd | 1,000 | 1.00 | 2.00 | 400.0 | 2.00 | 0.25 | 0 |
      """;

  private static List<Bar> bars(String run) {
    return RatioChart.bars(run.lines().toList());
  }

  @Test
  void each_rate_becomes_a_bar_of_its_length() {
    assertThat(bars(RUN))
        .containsExactly(
            new Bar("put on a new cluster, seconds 10 to 20", 0.5), new Bar("get, 1 client", 2));
    assertThat(RatioChart.svg(bars(RUN))).containsSubsequence("width='83'", "width='330'");
  }

  @Test
  void a_run_with_errors_or_without_etcd_gives_no_chart() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> bars(RUN.replace("|  | 0 |", "|  | 3 |")));
    assertThatIllegalArgumentException().isThrownBy(() -> bars(RUN.replace("etcd", "before")));
  }
}

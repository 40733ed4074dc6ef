package io.concordkv.bench.chart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.concordkv.bench.chart.EtcdRatios.Ratio;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class RatioChartTest {
  private static final String RUN =
      """
      ## Start
      | | unit | concordkv | etcd | ratio |
      |---|---|---:|---:|---:|
      | puts | puts/s | 1,000 | 2,000 | 0.50 |
      | memory | MB | 120 | 30.0 | 4.00 |
      | retries | calls | 0.0 | 1.0 | 0.00 |

      ## Load
      | workload | clients | system | ops/s | errors |
      | get | 1 | concordkv | 2,000 | 0 |
      | get | 1 | ConcordKV, 12 shards | 500 | 0 |
      | get | 1 | etcd | 1,000 | 0 |

      | 20 keyspaces | result |
      | idle, MB | 100 |

      | 20 etcd clusters | result |
      | idle, MB | 400 |
      """;

  private static List<Ratio> ratios(String run) {
    return EtcdRatios.of(run.lines().toList());
  }

  @Test
  void each_comparison_becomes_a_bar_on_the_side_of_its_winner() {
    assertThat(ratios(RUN))
        .containsExactly(
            new Ratio("Start", "puts, puts/s", 0.5),
            new Ratio("Start", "memory, MB", 0.25),
            new Ratio("Load", "get, 1 client, throughput", 2),
            new Ratio("Load", "get, 1 client, 12 shards, throughput", 0.5),
            new Ratio("Load", "idle, MB", 4));
    assertThat(RatioChart.svg(ratios(RUN)))
        .containsSubsequence("All 5 ", "x='510'", "width='60'", "4.0×", "x='570'", "width='30'");
  }

  @Test
  void the_slowest_call_includes_the_delays_after_an_operation() {
    var run =
        """
        ## Stalls
        | operation | system | max ms | max after |
        | delete | concordkv | 1 | 25 |
        | delete | etcd | 1,000 | 10 |
        """;
    assertThat(ratios(run)).containsExactly(new Ratio("Stalls", "delete, slowest call", 40));
  }

  @Test
  void a_run_with_errors_or_without_etcd_gives_no_chart() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ratios(RUN.replace("500 | 0 |", "500 | 3 |")));
    assertThatIllegalArgumentException().isThrownBy(() -> ratios(RUN.replace("etcd", "before")));
  }

  @Test
  void a_summary_leaves_out_no_row() {
    assertThatIllegalArgumentException().isThrownBy(() -> RatioChart.summarySvg(ratios(RUN)));
  }

  @Test
  void the_chart_shows_each_section_of_the_page_that_has_figures_of_etcd() throws IOException {
    var docs = Path.of(System.getProperty("concord.root", ".."), "docs");
    var page = Files.readString(docs.resolve("internals/cluster-benchmarks.md"));
    var chart = Files.readString(docs.resolve("images/beside-etcd.svg"));
    assertThat(chart).as("run make chart").isEqualTo(RatioChart.svg(ratios(page)));
    assertThat(docs.resolve("images/beside-etcd-summary.svg"))
        .as("run make chart")
        .hasContent(RatioChart.summarySvg(ratios(page)));
    assertThat(page.split("\n##+ ", -1))
        .filteredOn(section -> section.matches("(?s).*-- results: .*\\| etcd \\|.*-- end --.*"))
        .isNotEmpty()
        .allSatisfy(section -> assertThat(chart).contains(section.lines().findFirst().orElse("")));
  }
}

package io.concordkv.edge.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// The names and numbers that the Prometheus client alone would change.
final class EtcdNotationTest {
  private final MetricSamples samples = new MetricSamples();

  @Test
  void names_and_types_stay_with_and_without_the_suffix_total() {
    samples.gauge("keys_total", "Keys.", 20_000_000_000L);
    samples.counter("successes", "Successes.", 1);
    samples.counter("time_total", "Unknown time.", -1);
    assertThat(EtcdNotation.write(samples))
        .isEqualTo(
            """
            # HELP keys_total Keys.
            # TYPE keys_total gauge
            keys_total 20000000000
            # HELP successes Successes.
            # TYPE successes counter
            successes 1
            # HELP time_total Unknown time.
            # TYPE time_total counter
            time_total 0
            """);
  }

  @Test
  void bounds_are_plain_decimals_whatever_the_other_labels_contain() {
    var values = DurationHistogram.doubling(0.0005, 2);
    values.add(700_000);
    samples.histogram("ttl_total", "Times.", values, "op", "le=\"1.0\" \r\n{");
    samples.histogram("whole", "Times.", DurationHistogram.doubling(1, 1));
    assertThat(EtcdNotation.write(samples))
        .contains("ttl_total_bucket{op=\"le=\\\"1.0\\\" \r\\n{\",le=\"0.0005\"} 0\n")
        .contains(",le=\"0.001\"} 1\n", ",le=\"+Inf\"} 1\n", "\"} 0.0007\n")
        .contains("whole_bucket{le=\"1\"} 0\n");
  }
}

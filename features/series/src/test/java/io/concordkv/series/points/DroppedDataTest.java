package io.concordkv.series.points;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DroppedDataTest {
  private final List<String> log = new ArrayList<>();
  private long nowNanos;
  private final DroppedData dropped = new DroppedData(() -> nowNanos, log::add);

  @Test
  void each_keyspace_warns_once_a_minute() {
    dropped.expired("a", 2, "up", 1_800_000_000L);
    nowNanos = Duration.ofSeconds(59).toNanos();
    dropped.expired("b", 3, "line\r\nbreak", 1_700_000_000_000L);
    dropped.expired("a", 1, "up", 0);
    assertThat(log)
        .satisfiesExactly(
            first ->
                assertThat(first)
                    .contains("keyspace=a samples=2 series=up time=1970-01-21", "not in seconds"),
            second ->
                assertThat(second)
                    .contains("keyspace=b", "--retention")
                    .doesNotContain("\r", "\n"));
    nowNanos = Duration.ofSeconds(60).toNanos();
    dropped.expired("a", 7, "up", 0);
    dropped.expired("b", 1, "up", 0);
    assertThat(log).hasSize(3).last().asString().contains("keyspace=a samples=7");
  }

  @Test
  void histograms_and_exemplars_warn_but_metadata_does_not() {
    dropped.unsupported(0, 0, 5);
    assertThat(log).isEmpty();
    dropped.unsupported(1, 2, 5);
    dropped.unsupported(1, 2, 5);
    assertThat(log)
        .satisfiesExactly(
            first -> assertThat(first).contains("native histograms"),
            second -> assertThat(second).contains("exemplars"));
  }
}

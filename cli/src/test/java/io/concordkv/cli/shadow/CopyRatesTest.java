package io.concordkv.cli.shadow;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.proto.v1.ShadowReport;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class CopyRatesTest {
  private final CopyRates rates = new CopyRates();
  private long nanos;
  private long source = 1;
  private long position = 1;

  private void run(int seconds, long written, long copied) {
    for (int i = 0; i < seconds; i++) {
      nanos += TimeUnit.SECONDS.toNanos(1);
      source += written;
      position = Math.min(source, position + copied);
      rates.observe(nanos, source, position);
    }
  }

  @Test
  void a_lag_is_a_problem_if_it_does_not_shrink_or_exceeds_a_minute() {
    run(30, 600, 200);
    assertThat(rates.writeRate()).isEqualTo(600);
    assertThat(rates.problem(9_000)).isEmpty();
    assertThat(rates.problem(20_000)).contains("not catching up");
    run(11, 0, 0);
    assertThat(rates.problem(20_000)).contains("not catching up");
    run(11, 100, 200);
    assertThat(rates.problem(20_000)).isEmpty();
    assertThat(rates.problem(61_000)).contains("a minute");
    run(1, 0, 100_000);
    assertThat(rates.problem(61_000)).isEmpty();
  }

  @Test
  void a_load_starts_a_new_measurement() {
    run(30, 600, 200);
    rates.observe(nanos, source, 0);
    source += 1_000_000;
    run(2, 100, 0);
    assertThat(rates.writeRate()).isEqualTo(10);
    assertThat(rates.problem(100_000)).isEmpty();
  }

  @Test
  void a_peak_above_the_limit_of_the_way_back_is_a_warning_before_the_switch() {
    var report = ShadowReport.newBuilder().setPeakWriteRate(CopyRates.WAY_BACK_LIMIT);
    assertThat(CopyRates.warning(report.build())).isEmpty();
    assertThat(CopyRates.warning(report.setPeakWriteRate(9000).build())).contains("9000 writes");
    assertThat(CopyRates.warning(report.setReversed(true).build())).isEmpty();
  }
}

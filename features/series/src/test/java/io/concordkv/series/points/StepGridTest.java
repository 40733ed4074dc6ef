package io.concordkv.series.points;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StepGridTest {
  @ParameterizedTest
  @CsvSource({
    "asia/shanghai, P1D, 2026-03-01T03:00:00+08:00, 2026-03-01T00:00:00+08:00",
    "+05:30, PT1H, 1960-03-01T03:10:00+05:30, 1960-03-01T03:00:00+05:30",
    "Europe/Berlin, P1D, 2026-10-25T23:30:00+01:00, 2026-10-25T00:00:00+02:00",
    "Europe/Berlin, PT6H, 2026-10-25T05:30:00+01:00, 2026-10-25T00:00:00+02:00",
    "Europe/Berlin, PT1H, 2026-10-25T02:30:00+01:00, 2026-10-25T02:00:00+01:00",
    "Europe/Berlin, PT2H, 2026-03-29T03:30:00+02:00, 2026-03-29T03:00:00+02:00",
    "Europe/Berlin, PT6H, 2026-03-29T03:30:00+02:00, 2026-03-29T00:00:00+01:00",
    "America/Sao_Paulo, P1D, 2017-10-15T12:00:00-02:00, 2017-10-15T01:00:00-02:00",
    "America/Havana, P1D, 2023-11-05T00:30:00-05:00, 2023-11-05T00:00:00-04:00"
  })
  void steps_follow_the_clocks_of_their_zone(
      String zone, Duration step, Instant time, Instant begin) {
    assertThat(new StepGrid(step.toMillis(), zone).begin(time.toEpochMilli()))
        .isEqualTo(begin.toEpochMilli());
  }
}

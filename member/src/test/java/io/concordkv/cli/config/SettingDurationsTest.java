package io.concordkv.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@SuppressWarnings("deprecation")
final class SettingDurationsTest {
  @ParameterizedTest
  @CsvSource({
    "0, 0",
    "0s, 0",
    "300ms, 300000000",
    "1h30m, 5400000000000",
    "1.5s, 1500000000",
    ".5s, 500000000",
    "7ns, 7",
    "7us, 7000",
    "7µs, 7000",
    "2562047h, 9223369200000000000",
  })
  void durations_have_the_formats_of_etcd(String text, long nanos) {
    assertThat(SettingDurations.parse(text)).isEqualTo(Duration.ofNanos(nanos));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "5", "-5m", "5 m", "5d", "m", "5m3", "2562048h", "1..5s"})
  void other_texts_are_refused(String text) {
    assertThatThrownBy(() -> SettingDurations.parse(text))
        .isInstanceOf(NumberFormatException.class);
  }
}

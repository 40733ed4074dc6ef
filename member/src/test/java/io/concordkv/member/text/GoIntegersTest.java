package io.concordkv.member.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class GoIntegersTest {
  @ParameterizedTest
  @CsvSource({
    "0, 0",
    "7, 7",
    "' 12 ', 12",
    "017, 15",
    "08.0e0, 8",
    "999999999999999999, 999999999999999999",
    "9223372036854775807, 9223372036854775807",
    "-5, -5",
    "1e6, 1000000",
    "0x10, 16",
    "10_000, 10000"
  })
  void it_reads_the_notations_of_etcd(String text, long value) {
    assertThat(GoIntegers.parse(text)).isEqualTo(value);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "9223372036854775808", "1.5", "١", "x", "1 2"})
  void it_refuses_everything_else(String text) {
    assertThatThrownBy(() -> GoIntegers.parse(text)).isInstanceOf(NumberFormatException.class);
  }
}

package io.concordkv.base.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

final class PeriodsTest {
  @ParameterizedTest
  @CsvFileSource(resources = "/periods.txt", delimiter = ' ')
  void each_spelling_has_its_length_or_is_refused(String typed, String millis) {
    if (millis.equals("refused")) {
      assertThatThrownBy(() -> Periods.parse(typed)).isInstanceOf(NumberFormatException.class);
    } else {
      assertThat(Periods.parse(typed))
          .hasMillis(Long.parseLong(millis))
          .isEqualTo(Periods.parse(Periods.format(Long.parseLong(millis))));
    }
  }

  @Test
  void the_refusal_of_months_names_both_ways_out() {
    assertThatThrownBy(() -> Periods.parse("6M")).hasMessageContainingAll("minutes", "30d");
  }

  @Test
  void a_timer_has_at_most_292_years() {
    assertThat(Periods.parseTimer("292y")).hasDays(292 * 365);
    assertThatThrownBy(() -> Periods.parseTimer("293y")).hasMessage("it is too long");
  }
}

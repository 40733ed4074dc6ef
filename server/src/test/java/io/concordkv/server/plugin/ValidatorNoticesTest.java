package io.concordkv.server.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ValidatorNoticesTest {
  @ParameterizedTest
  @CsvSource({
    "9223372036854775807, 2000000000",
    "5000000000, 2000000000",
    "2000000000, 1000000000"
  })
  void the_wait_for_a_silent_member_ends_before_the_deadline_of_the_call(
      long remainingNanos, long patienceNanos) {
    assertThat(ValidatorNotices.patienceNanos(remainingNanos)).isEqualTo(patienceNanos);
  }
}

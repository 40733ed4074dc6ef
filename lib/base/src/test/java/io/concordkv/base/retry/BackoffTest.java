package io.concordkv.base.retry;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class BackoffTest {
  @Test
  void pauses_double_up_to_the_longest_one_and_never_overflow() {
    var backoff = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(5));
    assertThat(IntStream.of(0, 1, 2, 3, 64, Integer.MAX_VALUE).mapToObj(backoff::pause))
        .extracting(Duration::toSeconds)
        .containsExactly(1L, 2L, 4L, 5L, 5L, 5L);
  }
}

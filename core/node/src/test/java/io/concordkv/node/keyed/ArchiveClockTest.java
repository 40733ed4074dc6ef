package io.concordkv.node.keyed;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ArchiveClockTest {
  private final ArchiveClock clock = new ArchiveClock(-7);

  @Test
  void short_steps_add_up_from_the_stored_time() {
    clock.advance(1000, -7);
    for (long nanos = 0; nanos <= 3_000_000_000L; nanos += 600_000) {
      clock.advance(1000, nanos);
    }
    assertThat(clock.seconds()).isEqualTo(1003);
  }

  @Test
  void a_long_time_without_a_leader_is_not_made_up_later() {
    long day = Duration.ofDays(1).toNanos();
    clock.advance(1000, day);
    long limit = 1000 + ArchiveClock.MAX_LEAD.toSeconds();
    assertThat(clock.seconds()).isEqualTo(limit);
    clock.advance(limit, day);
    assertThat(clock.seconds()).isEqualTo(limit);
  }
}

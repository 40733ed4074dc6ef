package io.concordkv.node.intent;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.codec.ByteWriter;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// A window that is too long would apply a resent commit twice.
final class OutcomeWindowTest {
  private static final int KEYS_PER_SECOND = 20_000;
  private static final int KEPT_SECONDS = 40;
  private static final long START_NANOS = Long.MAX_VALUE / 3;

  private final CommitOutcomes outcomes = new CommitOutcomes();
  private final OutcomeWindow window = new OutcomeWindow();

  /// Each second has one log entry, whose index is that second.
  @Test
  void the_window_is_at_most_the_age_of_the_oldest_key_and_at_most_one_period_less() {
    for (int second = 1; second <= 2 * KEPT_SECONDS; second++) {
      for (int i = 0; i < KEYS_PER_SECOND; i++) {
        outcomes.add(new ByteWriter().u64(second).u64(i).finish(), second, true, null, 0);
      }
      outcomes.removeUpTo(second - KEPT_SECONDS);
      long nowNanos = START_NANOS + TimeUnit.SECONDS.toNanos(second);
      long beforeSample = window.nanos(outcomes, nowNanos);
      window.sample(outcomes, second, nowNanos);

      long seconds = TimeUnit.NANOSECONDS.toSeconds(window.nanos(outcomes, nowNanos));
      long age = second - outcomes.oldest();
      // Samples begin when the table is half full.
      long sampled = second - 1L - CommitOutcomes.MAX_KEYS / 2 / KEYS_PER_SECOND;
      assertThat(seconds).isBetween(Math.min(age - 4, sampled), age);
      assertThat(beforeSample).isLessThanOrEqualTo(TimeUnit.SECONDS.toNanos(age));
    }
  }
}

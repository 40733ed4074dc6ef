package io.concordkv.node.keyed;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.testkit.Gen;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// An age that is too high would delete a result early, and a resent write would apply twice.
final class IndexAgesProperty {
  private static final long KEPT_SECONDS = 12;

  /// A sample is taken at most every 2 s, and these steps take up to 1 s more.
  private static final long LAG_SECONDS = 3;

  private static long nanos(long seconds) {
    return TimeUnit.SECONDS.toNanos(seconds);
  }

  @Test
  void ages_are_never_too_high_and_at_most_a_sample_too_low() {
    Gen.check(100, IndexAgesProperty::once);
  }

  private static void once(Gen gen) {
    var ages = new IndexAges(Duration.ofSeconds(KEPT_SECONDS));
    // The monotonic clock may overflow.
    long start = gen.flag() ? 0 : Long.MAX_VALUE - nanos(20);
    var appliedSeconds = new ArrayList<>(List.of(0L));
    long now = 0;
    for (int step = 0; step < 100; step++) {
      now += gen.below(2);
      for (int left = gen.oneIn(3) ? gen.below(3) : 0; left > 0; left--) {
        appliedSeconds.add(now);
      }
      long nowNanos = start + nanos(now);
      ages.sample(appliedSeconds.size() - 1, nowNanos);
      for (int index = 1; index < appliedSeconds.size(); index++) {
        long age = now - appliedSeconds.get(index);
        assertThat(ages.ageNanos(index, nowNanos))
            .isBetween(nanos(Math.min(age - LAG_SECONDS, KEPT_SECONDS)), nanos(age));
      }
      for (long age = 0; age <= KEPT_SECONDS; age++) {
        assertThat(ages.olderThan(nanos(age), nowNanos))
            .isBetween(
                lastAt(appliedSeconds, now - age - LAG_SECONDS), lastAt(appliedSeconds, now - age));
      }
    }
  }

  private static long lastAt(List<Long> appliedSeconds, long second) {
    return appliedSeconds.stream().skip(1).filter(each -> each <= second).count();
  }
}

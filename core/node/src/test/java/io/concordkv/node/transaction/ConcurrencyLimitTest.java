package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntToDoubleFunction;
import org.junit.jupiter.api.Test;

final class ConcurrencyLimitTest {
  private final ConcurrencyLimit limit = new ConcurrencyLimit();

  /// Ends commits for 30 s. Returns the limits of the last 20 s.
  ///
  /// @param rate the commits a second for a number of places
  private List<Integer> run(IntToDoubleFunction rate) {
    var limits = new ArrayList<Integer>();
    double nanos = 0;
    while (nanos < 30e9) {
      nanos += 1e9 / rate.applyAsDouble(limit.current());
      limit.ended(true, (long) nanos);
      if (nanos > 10e9) {
        limits.add(limit.current());
      }
    }
    return limits;
  }

  @Test
  void a_busy_processor_gets_few_commits_at_a_time() {
    assertThat(run(_ -> 2000)).allMatch(places -> places <= 2 * ConcurrencyLimit.FEWEST);
  }

  /// Each commit takes 100 ms.
  @Test
  void a_slow_network_gets_many() {
    assertThat(run(places -> places * 10.0))
        .allMatch(places -> places >= ConcurrencyLimit.MOST / 2);
  }

  @Test
  void the_limit_finds_the_number_from_which_on_the_rate_stays() {
    assertThat(run(places -> Math.min(places, 48) * 20.0))
        .allMatch(places -> places >= 27 && places <= 96);
  }

  @Test
  void a_limit_without_waiting_commits_stays() {
    for (int i = 0; i < 10_000; i++) {
      limit.ended(false, i * 1_000_000L);
    }
    assertThat(limit.current()).isEqualTo(ConcurrencyLimit.FIRST);
  }
}

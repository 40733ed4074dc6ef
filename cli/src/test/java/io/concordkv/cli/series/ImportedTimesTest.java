package io.concordkv.cli.series;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.server.points.SeriesName;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ImportedTimesTest {
  private static final SeriesName WIND = new SeriesName("wind", Map.of());

  @Test
  void only_stored_points_of_one_series_replace_each_other() {
    var times = new ImportedTimes(1 << 20);
    times.add(WIND, List.of(1L, 5L, 6L));
    times.add(new SeriesName("rain", Map.of()), List.of(5L, 6L));
    times.add(WIND, List.of(6L, 1L, 6L));
    assertThat(times.replaced(2)).isEqualTo(2);
    assertThat(times.isComplete()).isTrue();
  }

  @Test
  void the_count_ends_at_the_limit_of_the_memory() {
    var times = new ImportedTimes(2000);
    times.add(WIND, List.of(1L, 1L));
    times.add(WIND, Collections.nCopies(100, 1L));
    assertThat(times.isComplete()).isFalse();
    assertThat(times.points()).isEqualTo(2);
    assertThat(times.replaced(0)).isOne();
  }
}

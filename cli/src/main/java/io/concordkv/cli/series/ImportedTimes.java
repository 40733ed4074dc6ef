package io.concordkv.cli.series;

import io.concordkv.server.points.SeriesName;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/// The times of all points of an import, to count those that replaced another one.
final class ImportedTimes {
  private static final int SERIES_BYTES = 1024;

  /// The buffer of a series grows in steps, and counting copies it.
  private static final int TIME_BYTES = 4 * Long.BYTES;

  private final Map<SeriesName, LongStream.Builder> bySeries = new HashMap<>();
  private long freeBytes;
  private long points;
  private boolean complete = true;

  ImportedTimes(long maxBytes) {
    freeBytes = maxBytes;
  }

  void add(SeriesName series, List<Long> millis) {
    freeBytes -=
        (bySeries.containsKey(series) ? 0 : SERIES_BYTES) + (long) TIME_BYTES * millis.size();
    complete &= freeBytes >= 0;
    if (complete) {
      millis.forEach(bySeries.computeIfAbsent(series, _ -> LongStream.builder())::add);
      points += millis.size();
    }
  }

  /// False: the memory has held only the first [#points].
  boolean isComplete() {
    return complete;
  }

  long points() {
    return points;
  }

  /// Counts the replaced points. Call it once.
  ///
  /// @param expired the number of points that were too old to be stored; they replaced nothing
  long replaced(long expired) {
    var sorted = bySeries.values().stream().map(each -> each.build().sorted().toArray()).toList();
    long oldestStored =
        expired == 0
            ? Long.MIN_VALUE
            : sorted.stream()
                .flatMapToLong(Arrays::stream)
                .sorted()
                .skip(expired)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    long replaced = 0;
    for (var times : sorted) {
      for (int i = 1; i < times.length; i++) {
        replaced += times[i] == times[i - 1] && times[i] >= oldestStored ? 1 : 0;
      }
    }
    return replaced;
  }
}

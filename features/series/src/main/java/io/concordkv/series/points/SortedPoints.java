package io.concordkv.series.points;

import io.concordkv.proto.v1.SeriesPoints;
import java.util.Arrays;
import java.util.List;

/// Points in the order of their times, one for each time. Immutable.
public final class SortedPoints {
  public static final SortedPoints NONE = new SortedPoints(new long[0], new double[0], 0, 0);

  /// The begin of the year 1.
  public static final long FIRST_MILLIS = -62_135_596_800_000L;

  /// The end of the year 9999. Most times in microseconds by mistake lie behind it.
  public static final long END_MILLIS = 253_402_300_800_000L;

  /// The memory of a point during [#merge].
  public static final int MERGE_BYTES = 48;

  private final long[] times;
  private final double[] values;
  private final int from;
  private final int to;

  SortedPoints(long[] times, double[] values, int from, int to) {
    this.times = times;
    this.values = values;
    this.from = from;
    this.to = to;
  }

  /// Sorts the points of a request. Of several with one time, the last counts.
  public static SortedPoints of(SeriesPoints series) {
    check(series);
    var times = new long[series.getTimesCount()];
    Arrays.setAll(times, series::getTimes);
    Arrays.sort(times);
    int size = 0;
    for (long time : times) {
      if (size == 0 || times[size - 1] != time) {
        times[size++] = time;
      }
    }
    var values = new double[size];
    for (int i = 0; i < times.length; i++) {
      values[Arrays.binarySearch(times, 0, size, series.getTimes(i))] = series.getValues(i);
    }
    return new SortedPoints(times, values, 0, size);
  }

  /// Fails with `BAD_SERIES` unless each value has a valid time.
  public static void check(SeriesPoints series) {
    if (series.getTimesCount() != series.getValuesCount()) {
      throw SeriesName.invalid(
          "%.255s".formatted(series.getName())
              + " has "
              + series.getTimesCount()
              + " times, but "
              + series.getValuesCount()
              + " values");
    }
    for (int i = 0; i < series.getTimesCount(); i++) {
      long time = series.getTimes(i);
      if (time < FIRST_MILLIS || time >= END_MILLIS) {
        throw SeriesName.invalid(
            "the time "
                + time
                + " of "
                + "%.255s".formatted(series.getName())
                + " is not in the years 1 to 9999: use milliseconds since 1970");
      }
    }
  }

  public int size() {
    return to - from;
  }

  public long time(int index) {
    return times[from + index];
  }

  public double value(int index) {
    return values[from + index];
  }

  /// The points from index `first` to before `end`.
  public SortedPoints slice(int first, int end) {
    return new SortedPoints(times, values, from + first, from + Math.min(end, size()));
  }

  /// The points up to `millis`, inclusive.
  public SortedPoints upTo(long millis) {
    int found = Arrays.binarySearch(times, from, to, millis);
    return new SortedPoints(times, values, from, found < 0 ? -found - 1 : found + 1);
  }

  /// The points behind `millis`.
  public SortedPoints after(long millis) {
    return slice(upTo(millis).size(), size());
  }

  /// Merges lists of points. For equal times, the later list wins.
  public static SortedPoints merge(List<SortedPoints> all) {
    if (all.size() <= 1) {
      return all.isEmpty() ? NONE : all.getFirst();
    }
    int half = all.size() / 2;
    return merge(all.subList(0, half)).with(merge(all.subList(half, all.size())));
  }

  /// Adds points, which replace those with the same time.
  public SortedPoints with(SortedPoints newer) {
    if (size() == 0 || newer.size() == 0) {
      return size() == 0 ? newer : this;
    }
    var allTimes = new long[size() + newer.size()];
    var allValues = new double[allTimes.length];
    int count = 0;
    int own = 0;
    int other = 0;
    while (own < size() || other < newer.size()) {
      long ownTime = own < size() ? time(own) : Long.MAX_VALUE;
      long otherTime = other < newer.size() ? newer.time(other) : Long.MAX_VALUE;
      allTimes[count] = Math.min(ownTime, otherTime);
      allValues[count++] = otherTime <= ownTime ? newer.value(other++) : value(own);
      own += ownTime <= otherTime ? 1 : 0;
    }
    return new SortedPoints(allTimes, allValues, 0, count);
  }
}

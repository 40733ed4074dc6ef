package io.concordkv.series.points;

import io.concordkv.base.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/// Points of the series of one group. Immutable.
public final class GroupPoints {
  private static final int SIZE = SeriesPartition.GROUP_SERIES;

  private final long group;
  private final SortedPoints[] series = new SortedPoints[SIZE];
  private int count;
  private int members;
  private long firstMillis = Long.MAX_VALUE;
  private long lastMillis = Long.MIN_VALUE;

  private GroupPoints(long group, IntFunction<SortedPoints> ofMember) {
    this.group = group;
    for (int i = 0; i < SIZE; i++) {
      var points = ofMember.apply(i);
      series[i] = points;
      if (points.size() > 0) {
        count += points.size();
        members |= 1 << i;
        firstMillis = Math.min(firstMillis, points.time(0));
        lastMillis = Math.max(lastMillis, points.time(points.size() - 1));
      }
    }
  }

  /// Reads the columns of a group, and advances each value behind them. For equal times, the later
  /// value wins.
  public static GroupPoints read(long group, List<ColumnCodec.Columns> values) {
    var parts = Stream.generate(() -> new ArrayList<SortedPoints>()).limit(SIZE).toList();
    for (var value : values) {
      for (; SeriesPartition.group(value.number()) == group; value.advance()) {
        parts.get((int) (value.number() % SIZE)).add(value.column().decode());
      }
    }
    return new GroupPoints(group, i -> SortedPoints.merge(parts.get(i)));
  }

  public long group() {
    return group;
  }

  /// The number of points.
  public int count() {
    return count;
  }

  public long firstMillis() {
    return firstMillis;
  }

  long lastMillis() {
    return lastMillis;
  }

  int members() {
    return members;
  }

  /// The points up to `millis`, inclusive.
  public GroupPoints upTo(long millis) {
    return new GroupPoints(group, i -> series[i].upTo(millis));
  }

  /// The points behind `millis`.
  public GroupPoints after(long millis) {
    return new GroupPoints(group, i -> series[i].after(millis));
  }

  /// Adds points, which replace those with the same series and time.
  public GroupPoints with(GroupPoints newer) {
    return new GroupPoints(group, i -> series[i].with(newer.series[i]));
  }

  /// The points of the series whose [bits][SeriesPartition#bit] are in `kept`.
  public GroupPoints only(int kept) {
    return new GroupPoints(group, i -> (kept & (1 << i)) == 0 ? SortedPoints.NONE : series[i]);
  }

  /// Divides the points into periods of about equal size with at most `most` points.
  ///
  /// @param most at least four times the series of a group
  public List<GroupPoints> divide(int most) {
    if (count <= most) {
      return count == 0 ? List.of() : List.of(this);
    }
    long low = firstMillis;
    for (long high = lastMillis; low < high; ) {
      long middle = Math.floorDiv(low + high, 2);
      if (upTo(middle).count < count / 2) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return Stream.concat(upTo(low).divide(most).stream(), after(low).divide(most).stream())
        .toList();
  }

  /// The value of a block.
  public Bytes encode() {
    var out = new ColumnCodec.Encoder();
    for (int i = 0; i < SIZE; i++) {
      if (series[i].size() > 0) {
        out.add(group * SIZE + i, series[i]);
      }
    }
    return out.compressed();
  }
}

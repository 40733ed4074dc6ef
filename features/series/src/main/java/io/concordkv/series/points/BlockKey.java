package io.concordkv.series.points;

import io.concordkv.base.Bytes;

/// The key of a block. It describes the points, so upkeep plans without reading values. The periods
/// of the blocks of a group do not overlap.
///
/// @param members the [bits][SeriesPartition#bit] of the series with points
/// @param count the number of points
public record BlockKey(
    Bytes key, long group, long firstMillis, long lastMillis, int members, int count) {
  private static final int COUNT_DIGITS = 4;
  private static final int MEMBER_DIGITS = 8;

  // The bytes that follow each field.
  private static final int BEHIND_MEMBERS = COUNT_DIGITS + 1;
  private static final int BEHIND_FIRST = BEHIND_MEMBERS + MEMBER_DIGITS + 1;
  private static final int BEHIND_LAST = BEHIND_FIRST + SeriesPartition.TIME_DIGITS + 1;
  private static final int BEHIND_GROUP = BEHIND_LAST + SeriesPartition.TIME_DIGITS + 1;

  /// Fails with `FOREIGN_SERIES_KEY` for a key of another form.
  public static BlockKey parse(Bytes key) {
    return new BlockKey(
        key,
        SeriesPartition.field(key, BEHIND_GROUP, SeriesPartition.NUMBER_DIGITS),
        SeriesPartition.field(key, BEHIND_FIRST, SeriesPartition.TIME_DIGITS) ^ Long.MIN_VALUE,
        SeriesPartition.field(key, BEHIND_LAST, SeriesPartition.TIME_DIGITS) ^ Long.MIN_VALUE,
        (int) SeriesPartition.field(key, BEHIND_MEMBERS, MEMBER_DIGITS),
        (int) SeriesPartition.field(key, 0, COUNT_DIGITS));
  }

  /// The key for 1 to [ColumnCodec#MAX_POINTS] points.
  public static Bytes of(SeriesPartition partition, GroupPoints points) {
    var rest =
        String.join(
            "/",
            "",
            SeriesPartition.time(points.firstMillis()),
            SeriesPartition.hex(points.members(), MEMBER_DIGITS),
            SeriesPartition.hex(points.count(), COUNT_DIGITS));
    return partition.blocksFrom(points.group(), points.lastMillis()).key().plus(Bytes.of(rest));
  }
}

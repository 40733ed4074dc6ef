package io.concordkv.series.points;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.KeyValue;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class ColumnCodecTest {
  private static KeyValue pair(Bytes value) {
    return new KeyValue(Bytes.of("k"), 1, 1, 1, 0, value);
  }

  @Test
  void keys_and_values_keep_their_bytes() {
    var out = new ColumnCodec.Encoder();
    out.add(33, new SortedPoints(new long[] {1000, 2000, 3000}, new double[] {2, 2, 0.5}, 0, 3));
    assertThat(HexFormat.of().formatHex(out.plain().toArray()))
        .isEqualTo("03d00f22030f00d00f000600013fe0000000000000");
    var key =
        BlockKey.of(
            SeriesPartition.all(1).getFirst(),
            GroupPoints.read(1, List.of(ColumnCodec.batch(pair(out.plain())))));
    assertThat(key.toUtf8())
        .isEqualTo("k/{0}/0000000001/8000000000000bb8/80000000000003e8/00000002/0003");
    assertThat(BlockKey.parse(key)).isEqualTo(new BlockKey(key, 1, 1000, 3000, 2, 3));
    var series = new SeriesName("up", Map.of("a", "b")).keys();
    assertThat(
            SeriesPartition.of(series, SeriesPartition.all(16)).namePrefix("up", series).toUtf8())
        .isEqualTo("s/up/{1}bfef5e09ae78e9c44bc152c0c5bc0653/");
    assertThat(SeriesPartition.all(SeriesPartition.MAX_COUNT))
        .doesNotHaveDuplicates()
        .hasSize(4096);
  }

  @Test
  void values_keep_all_bits_and_a_changed_byte_fails_only_the_call() {
    double[] special = {
      0,
      -0.0,
      0.1,
      -7,
      0x1p53,
      -0x1p53,
      0x1p63,
      1e300,
      Double.NEGATIVE_INFINITY,
      Double.longBitsToDouble(0x7ff0000000000002L)
    };
    var random = new Random(1);
    var values = random.ints(100, 0, special.length).mapToDouble(i -> special[i]).toArray();
    var times =
        random.longs(100, SortedPoints.FIRST_MILLIS, SortedPoints.END_MILLIS).sorted().toArray();
    var out = new ColumnCodec.Encoder();
    out.add(0, new SortedPoints(times, values, 0, 100));
    var codec = new ColumnCodec();
    for (var value : List.of(out.plain(), out.compressed())) {
      var read = codec.block(pair(value)).column().decode();
      assertThat(IntStream.range(0, 100))
          .allMatch(i ->
              read.time(i) == times[i]
                  && Double.doubleToRawLongBits(read.value(i))
                      == Double.doubleToRawLongBits(values[i]));
      for (int i = 0; i < value.length(); i++) {
        var changed = value.toArray();
        changed[i] = (byte) random.nextInt();
        try {
          var _ = GroupPoints.read(0, List.of(codec.block(pair(Bytes.wrap(changed)))));
        } catch (ConcordException e) {
          assertThat(e.code()).isEqualTo(ErrorCode.FOREIGN_SERIES_KEY);
        }
      }
    }
  }

  /// Encodes columns, given as pairs of a number and a count, and returns the sum of the counts
  /// read.
  private static int pointsRead(long... columns) {
    var out = new ColumnCodec.Encoder();
    for (int i = 0; i < columns.length; i += 2) {
      int count = (int) columns[i + 1];
      var times = LongStream.range(0, count).toArray();
      out.add(columns[i], new SortedPoints(times, new double[count], 0, count));
    }
    assertThat(out.sizeBytes()).isEqualTo(out.plain().length());
    int points = 0;
    for (var at = ColumnCodec.batch(pair(out.plain()));
        at.number() != ColumnCodec.Columns.END;
        at.advance()) {
      points += at.count();
    }
    assertThat(out.count()).isEqualTo(points);
    return points;
  }

  @Test
  void numbers_must_rise_and_a_value_has_a_limited_number_of_points() {
    long end = SeriesPartition.END_NUMBER;
    int max = ColumnCodec.MAX_POINTS;
    assertThat(pointsRead(0, 1, end - 1, max - 1)).isEqualTo(max);
    for (var columns : new long[][] {{3, 1, 3, 1}, {end, 1}, {0, 1, 1, max}}) {
      assertThatThrownBy(() -> pointsRead(columns)).isInstanceOf(ConcordException.class);
    }
  }
}

package io.concordkv.series.points;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.proto.v1.SeriesPoints;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class PointCodecTest {
  private static SortedPoints decode(Bytes value) {
    return new PointCodec().decode(new KeyValue(Bytes.of("key"), 1, 1, 1, 0, value));
  }

  @Test
  void the_bytes_are_those_of_the_format() {
    var points =
        SortedPoints.of(
            SeriesPoints.newBuilder()
                .addAllTimes(List.of(3000L, 1000L, 2000L, 3000L))
                .addAllValues(List.of(9.0, 1.0, 2.0, 0.5))
                .build());
    assertThat(HexFormat.of().formatHex(PointCodec.encode(points).toArray()))
        .isEqualTo("010003d00fd00f00" + "3ff000000000000040000000000000003fe0000000000000");
    var name = SelectorText.series("a/b{y='2', x=1, z=''}");
    assertThat(HexFormat.of().formatHex(name.encode().toArray()))
        .isEqualTo("0103612f62020178013101790132");
    assertThat(name.keys().name(name.name()).toUtf8())
        .isEqualTo("s/a%2Fb/{31e05eba90154defb2dba8a676777987}");
    assertThat(name.keys().chunk(-1).toUtf8()).endsWith("}/7fffffffffffffff");
  }

  @Test
  void all_bits_return_and_other_bytes_fail_only_the_call() {
    var random = new Random(1);
    for (int size : List.of(1, 15, 16, 1000)) {
      var times =
          random.longs(size, SortedPoints.FIRST_MILLIS, SortedPoints.END_MILLIS).sorted().toArray();
      var bits = random.longs(size, 0x7ff0000000000000L, 0x7ff0000000000004L).toArray();
      var value =
          PointCodec.encode(
              new SortedPoints(
                  times,
                  LongStream.of(bits).mapToDouble(Double::longBitsToDouble).toArray(),
                  0,
                  size));
      var read = decode(value);
      assertThat(IntStream.range(0, size).mapToLong(read::time).toArray()).isEqualTo(times);
      assertThat(
              IntStream.range(0, size)
                  .mapToDouble(read::value)
                  .mapToLong(Double::doubleToRawLongBits)
                  .toArray())
          .isEqualTo(bits);
      for (int i = 0; i < 200; i++) {
        var damaged = value.toArray();
        damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
        try {
          assertThat(decode(Bytes.wrap(damaged)).size()).isEqualTo(size);
        } catch (ConcordException e) {
          assertThat(e.code()).isEqualTo(ErrorCode.FOREIGN_SERIES_KEY);
        }
      }
    }
  }

  private static SortedPoints stored(long... times) {
    var points = new SortedPoints(times, new double[times.length], 0, times.length);
    return decode(PointCodec.encode(points));
  }

  @Test
  void times_must_rise_and_stay_within_their_bounds() {
    long first = SortedPoints.FIRST_MILLIS;
    long end = SortedPoints.END_MILLIS;
    assertThat(stored(first, end - 1).size()).isEqualTo(2);
    for (var times : new long[][] {{1, 1}, {2, 1, 3}, {first - 1}, {end}}) {
      assertThatThrownBy(() -> stored(times)).isInstanceOf(ConcordException.class);
    }
  }
}

package io.concordkv.series.points;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import java.io.IOException;

/// The encoded points of one series in a batch or a block.
///
/// @param key the key that has them, for errors
/// @param number the number of the series in its partition
/// @param baseMillis the time from which the first point counts
public record PointColumn(Bytes key, long number, int count, long baseMillis, Bytes bytes) {
  /// Limit of the size of a point.
  static final int MAX_POINT_BYTES = 18;

  private static final int OBJECT_BYTES = 128;
  private static final int REPEATED = 0;
  private static final int RAW = 1;
  private static final long MAX_WHOLE = 1L << 53;

  static void encode(SortedPoints points, long baseMillis, ByteWriter out) {
    long time = baseMillis;
    long delta = 0;
    for (int i = 0; i < points.size(); i++) {
      out.varint(CodedOutputStream.encodeZigZag64(points.time(i) - time - delta));
      delta = i == 0 ? 0 : points.time(i) - time;
      time = points.time(i);
    }
    long previousBits = 0;
    long previousWhole = 0;
    for (int i = 0; i < points.size(); i++) {
      long bits = Double.doubleToRawLongBits(points.value(i));
      long whole = Math.clamp((long) points.value(i), -MAX_WHOLE, MAX_WHOLE);
      if (bits == previousBits) {
        out.u8(REPEATED);
      } else if (bits == Double.doubleToRawLongBits((double) whole)) {
        out.varint(RAW + 1 + CodedOutputStream.encodeZigZag64(whole - previousWhole));
        previousWhole = whole;
      } else {
        out.u8(RAW).u64(bits);
      }
      previousBits = bits;
    }
  }

  /// Fails with `FOREIGN_SERIES_KEY` for bytes that [#encode] has not made.
  public SortedPoints decode() {
    var in = ColumnCodec.input(bytes);
    var times = new long[count];
    var values = new double[count];
    try {
      boolean valid = true;
      long delta = 0;
      times[0] = baseMillis + in.readSInt64();
      for (int i = 1; i < count; i++) {
        delta += in.readSInt64();
        times[i] = times[i - 1] + delta;
        valid &= times[i] > times[i - 1];
      }
      double value = 0;
      long whole = 0;
      for (int i = 0; i < count; i++) {
        long code = in.readUInt64();
        if (code == RAW) {
          value = Double.longBitsToDouble(Long.reverseBytes(in.readFixed64()));
        } else if (code != REPEATED) {
          whole += CodedInputStream.decodeZigZag64(code - RAW - 1);
          value = (double) whole;
        }
        values[i] = value;
      }
      if (valid
          && in.isAtEnd()
          && times[0] >= SortedPoints.FIRST_MILLIS
          && times[count - 1] < SortedPoints.END_MILLIS) {
        return new SortedPoints(times, values, 0, count);
      }
    } catch (IOException _) {
      // The error below names the key.
    }
    throw SeriesKeys.foreign(key);
  }

  /// A copy that does not keep the other columns of its value in memory.
  public PointColumn detached() {
    return new PointColumn(key, number, count, baseMillis, bytes.detached());
  }

  /// The memory of a detached column.
  public long memoryBytes() {
    return OBJECT_BYTES + (long) bytes.length();
  }
}

package io.concordkv.series.points;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.airlift.compress.v3.zstd.ZstdJavaCompressor;
import io.airlift.compress.v3.zstd.ZstdJavaDecompressor;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.KeyValue;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The values of tails and chunks. One thread uses it.
///
/// A client can put any bytes at their keys, so a wrong value is an error of the call and no damage
/// of the store.
public final class PointCodec {
  /// Limit of the points in a value.
  public static final int MAX_POINTS = 1000;

  /// The memory of the compressor or the decompressor.
  public static final int WORKING_BYTES = 256 << 10;

  private static final int PLAIN = 1;
  private static final int ZSTD = 2;
  private static final int HEADER_BYTES = 3;
  private static final int MAX_POINT_BYTES = 18;

  /// Fewer points gain little from compression.
  private static final int MIN_COMPRESSED_POINTS = 16;

  private @Nullable ZstdJavaDecompressor decompressor;

  /// Encodes 1 to [#MAX_POINTS] points.
  public static Bytes encode(SortedPoints points) {
    var body = new ByteWriter(points.size() * MAX_POINT_BYTES);
    long time = 0;
    long delta = 0;
    for (int i = 0; i < points.size(); i++) {
      body.varint(CodedOutputStream.encodeZigZag64(points.time(i) - time - delta));
      delta = i == 0 ? 0 : points.time(i) - time;
      time = points.time(i);
    }
    // Prometheus marks the end of a series with one particular NaN.
    for (int i = 0; i < points.size(); i++) {
      body.u64(Double.doubleToRawLongBits(points.value(i)));
    }
    boolean plain = points.size() < MIN_COMPRESSED_POINTS;
    var stored = plain ? body.finish() : compress(body.finish());
    return new ByteWriter(HEADER_BYTES + stored.length())
        .u8(plain ? PLAIN : ZSTD)
        .u16(points.size())
        .raw(stored)
        .finish();
  }

  static Bytes compress(Bytes body) {
    var zstd = new ZstdJavaCompressor();
    var out = new byte[zstd.maxCompressedLength(body.length())];
    return Bytes.wrap(
        out,
        0,
        zstd.compress(body.sharedArray(), body.sharedOffset(), body.length(), out, 0, out.length));
  }

  private static int count(KeyValue pair) {
    var value = pair.value();
    boolean known = value.length() > HEADER_BYTES && (value.at(0) == PLAIN || value.at(0) == ZSTD);
    int count = known ? new ByteReader(value.slice(1)).u16() : 0;
    if (count < 1 || count > MAX_POINTS) {
      throw SeriesKeys.foreign(pair.key());
    }
    return count;
  }

  /// The memory that [#merge] needs.
  public static long mergeBytes(List<KeyValue> tails) {
    return tails.stream().mapToLong(PointCodec::count).sum() * SortedPoints.MERGE_BYTES;
  }

  /// The points of tails. For equal times, the tail that was created last wins.
  public SortedPoints merge(List<KeyValue> tails) {
    return SortedPoints.merge(
        tails.stream()
            .sorted(Comparator.comparingLong(KeyValue::createRevision))
            .map(this::decode)
            .toList());
  }

  /// Fails with `FOREIGN_SERIES_KEY` for a value that [#encode] has not made.
  public SortedPoints decode(KeyValue pair) {
    int count = count(pair);
    var stored = pair.value().slice(HEADER_BYTES);
    try {
      var body = pair.value().at(0) == PLAIN ? stored : decompress(stored, count);
      var in = CodedInputStream.newInstance(body.sharedArray(), body.sharedOffset(), body.length());
      var times = new long[count];
      var values = new double[count];
      boolean valid = true;
      long delta = 0;
      times[0] = in.readSInt64();
      for (int i = 1; i < count; i++) {
        delta += in.readSInt64();
        times[i] = times[i - 1] + delta;
        valid &= times[i] > times[i - 1];
      }
      for (int i = 0; i < count; i++) {
        values[i] = Double.longBitsToDouble(Long.reverseBytes(in.readFixed64()));
      }
      if (valid
          && in.isAtEnd()
          && times[0] >= SortedPoints.FIRST_MILLIS
          && times[count - 1] < SortedPoints.END_MILLIS) {
        return new SortedPoints(times, values, 0, count);
      }
    } catch (IOException | RuntimeException _) {
      // The decompressor has several exceptions for wrong input.
    }
    throw SeriesKeys.foreign(pair.key());
  }

  private Bytes decompress(Bytes stored, int count) {
    if (decompressor == null) {
      decompressor = new ZstdJavaDecompressor();
    }
    var out = new byte[count * MAX_POINT_BYTES];
    return Bytes.wrap(
        out,
        0,
        decompressor.decompress(
            stored.sharedArray(), stored.sharedOffset(), stored.length(), out, 0, out.length));
  }
}

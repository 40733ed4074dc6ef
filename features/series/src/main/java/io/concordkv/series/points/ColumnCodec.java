package io.concordkv.series.points;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.airlift.compress.v3.zstd.ZstdJavaDecompressor;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.KeyValue;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The values of batches and blocks: a [PointColumn] for each series, in the order of their
/// numbers. One thread uses it. A wrong value fails with `FOREIGN_SERIES_KEY`, since a client may
/// have put it.
public final class ColumnCodec {
  /// Limit of the points in a value.
  public static final int MAX_POINTS = 32_768;

  /// Limit of the size of a value without compression.
  public static final int MAX_BYTES = MAX_POINTS * PointColumn.MAX_POINT_BYTES + 1024;

  private static final int PLAIN = 3;
  private static final int ZSTD = 4;

  /// Smaller values gain too little from compression.
  private static final int MIN_COMPRESSED_BYTES = 1024;

  private @Nullable ZstdJavaDecompressor decompressor;

  /// Builds one value.
  public static final class Encoder {
    private final ByteWriter out = new ByteWriter().u8(PLAIN);
    private final ByteWriter column = new ByteWriter();
    private long previous = -1;
    private long baseMillis;
    private long lastMillis = Long.MIN_VALUE;
    private int count;

    /// Adds at least one point of a series with a higher number than the previous one.
    public void add(long number, SortedPoints points) {
      if (count == 0) {
        baseMillis = points.time(0);
        out.varint(CodedOutputStream.encodeZigZag64(baseMillis));
      }
      column.clear();
      PointColumn.encode(points, baseMillis, column);
      out.varint(number - previous).varint(points.size()).bytes(column.toBytes());
      previous = number;
      count += points.size();
      lastMillis = Math.max(lastMillis, points.time(points.size() - 1));
    }

    /// The number of points so far.
    public int count() {
      return count;
    }

    public int sizeBytes() {
      return out.size();
    }

    public long lastMillis() {
      return lastMillis;
    }

    public Bytes plain() {
      return out.toBytes();
    }

    public Bytes compressed() {
      if (out.size() < MIN_COMPRESSED_BYTES) {
        return plain();
      }
      var body = plain().slice(1);
      return new ByteWriter()
          .u8(ZSTD)
          .varint(body.length())
          .raw(PointCodec.compress(body))
          .toBytes();
    }
  }

  /// A position among the columns of a value. It begins at the first one.
  public static final class Columns {
    /// The number behind the last column.
    public static final long END = Long.MAX_VALUE;

    private final Bytes key;
    private final Bytes body;
    private final CodedInputStream in;
    private final long baseMillis;
    private long number = -1;
    private int count;
    private int length;
    private long total;

    private Columns(Bytes key, Bytes body) throws IOException {
      this.key = key;
      this.body = body;
      in = input(body);
      baseMillis = in.readSInt64();
      advance();
    }

    public long number() {
      return number;
    }

    /// The number of points in the column.
    public int count() {
      return count;
    }

    public PointColumn column() {
      int end = in.getTotalBytesRead();
      return new PointColumn(key, number, count, baseMillis, body.slice(end - length, end));
    }

    public void advance() {
      try {
        if (in.isAtEnd()) {
          number = END;
          return;
        }
        long previous = number;
        number += in.readUInt64();
        count = in.readUInt32();
        length = in.readUInt32();
        in.skipRawBytes(length);
        total += count;
        if (number > previous
            && number < SeriesPartition.END_NUMBER
            && count > 0
            && total <= MAX_POINTS) {
          return;
        }
      } catch (IOException _) {
        // The error below names the key.
      }
      throw SeriesKeys.foreign(key);
    }
  }

  /// Opens a batch. It is not compressed, so this takes no further memory.
  public static Columns batch(KeyValue pair) {
    try {
      if (input(pair.value()).readRawByte() == PLAIN) {
        return new Columns(pair.key(), pair.value().slice(1));
      }
    } catch (IOException _) {
      // The error below names the key.
    }
    throw SeriesKeys.foreign(pair.key());
  }

  /// Opens a block, with at most [#MAX_BYTES] of memory.
  public Columns block(KeyValue pair) {
    try {
      var in = input(pair.value());
      if (in.readRawByte() != ZSTD) {
        return batch(pair);
      }
      var body = new byte[Math.clamp(in.readUInt32(), 0, MAX_BYTES)];
      var stored = pair.value().slice(in.getTotalBytesRead());
      if (decompressor == null) {
        decompressor = new ZstdJavaDecompressor();
      }
      int size =
          decompressor.decompress(
              stored.sharedArray(), stored.sharedOffset(), stored.length(), body, 0, body.length);
      return new Columns(pair.key(), Bytes.wrap(body, 0, size));
    } catch (IOException | RuntimeException _) {
      // The decompressor has several exceptions for wrong input.
      throw SeriesKeys.foreign(pair.key());
    }
  }

  static CodedInputStream input(Bytes bytes) {
    return CodedInputStream.newInstance(bytes.sharedArray(), bytes.sharedOffset(), bytes.length());
  }
}

package io.concordkv.series.prometheus;

import com.google.protobuf.CodedOutputStream;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.proto.v1.RemoteChunks;
import io.concordkv.series.points.SortedPoints;

/// Encodes points as a chunk of Prometheus: the scheme of Gorilla, for milliseconds.
final class XorChunk {
  /// The points in a chunk of Prometheus.
  static final int POINTS = 120;

  private static final int ENCODING = 1;
  private static final int[] CHANGE_BITS = {14, 17, 20};
  private static final int MAX_LEADING = 31;

  private final ByteWriter out = new ByteWriter();
  private int pending;
  private int pendingBits;

  // The zeros around the bits that the last changed value has written.
  private int leading = Integer.MAX_VALUE;
  private int trailing;

  private XorChunk() {}

  static RemoteChunks.Chunk of(SortedPoints points) {
    return RemoteChunks.Chunk.newBuilder()
        .setFirstMillis(points.time(0))
        .setLastMillis(points.time(points.size() - 1))
        .setEncoding(ENCODING)
        .setData(ByteStrings.of(new XorChunk().encode(points)))
        .build();
  }

  private Bytes encode(SortedPoints points) {
    long previous = Double.doubleToRawLongBits(points.value(0));
    out.u16(points.size()).varint(CodedOutputStream.encodeZigZag64(points.time(0))).u64(previous);
    for (int i = 1; i < points.size(); i++) {
      long delta = points.time(i) - points.time(i - 1);
      if (i == 1) {
        out.varint(delta);
      } else {
        timeChange(delta - (points.time(i - 1) - points.time(i - 2)));
      }
      long value = Double.doubleToRawLongBits(points.value(i));
      valueChange(value ^ previous);
      previous = value;
    }
    bits(0, Byte.SIZE - 1);
    return out.toBytes();
  }

  private void timeChange(long change) {
    if (!flag(change != 0)) {
      return;
    }
    for (int width : CHANGE_BITS) {
      long half = 1L << (width - 1);
      if (!flag(change <= -half || change > half)) {
        bits(change, width);
        return;
      }
    }
    bits(change, Long.SIZE);
  }

  private void valueChange(long xor) {
    if (!flag(xor != 0)) {
      return;
    }
    int high = Math.min(MAX_LEADING, Long.numberOfLeadingZeros(xor));
    int low = Long.numberOfTrailingZeros(xor);
    if (flag(high < leading || low < trailing)) {
      leading = high;
      trailing = low;
      bits(leading, 5);
      bits(Long.SIZE - leading - trailing, 6);
    }
    bits(xor >>> trailing, Long.SIZE - leading - trailing);
  }

  private boolean flag(boolean set) {
    bits(set ? 1 : 0, 1);
    return set;
  }

  /// Writes the lowest `count` bits, the highest of them first.
  private void bits(long value, int count) {
    for (int i = count - 1; i >= 0; i--) {
      pending = (pending << 1) | (int) ((value >>> i) & 1);
      if (++pendingBits == Byte.SIZE) {
        out.u8(pending);
        pending = 0;
        pendingBits = 0;
      }
    }
  }
}

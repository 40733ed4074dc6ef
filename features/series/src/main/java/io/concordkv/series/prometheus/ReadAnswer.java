package io.concordkv.series.prometheus;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.airlift.compress.v3.snappy.SnappyJavaCompressor;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.edge.gateway.GatewayResponse;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.proto.v1.RemoteChunks;
import io.concordkv.series.points.ColumnCodec;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SortedPoints;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Sends the response of a remote read in pieces, as fast as the client takes them. It never holds
/// a whole message: encoded parts of a message can be joined, and so can blocks of Snappy.
final class ReadAnswer {
  /// The memory for sending.
  static final int WORKING_BYTES = 1 << 20;

  /// The tag of field 1, which has the results of a response, and the series of a result or a
  /// frame.
  private static final int LIST_TAG = 0x0a;

  private static final int PIECE_BYTES = 64 << 10;

  private final GatewayResponse response;
  private final ColumnCodec codec = new ColumnCodec();
  private final ByteWriter piece = new ByteWriter();
  private @Nullable SnappyJavaCompressor snappy;
  private boolean open = true;

  ReadAnswer(GatewayResponse response) {
    this.response = response;
  }

  /// Sends a `RemoteReadResponse`.
  void samples(List<List<SelectedSeries>> results) {
    long size = results.stream().mapToLong(result -> elementBytes(resultBytes(result))).sum();
    if (size > Integer.MAX_VALUE) {
      throw SeriesName.invalid("a response with samples may have at most 2 GiB: select fewer");
    }
    response.start(
        200, Map.of("Content-Type", "application/x-protobuf", "Content-Encoding", "snappy"));
    piece.varint(size);
    flush();
    snappy = new SnappyJavaCompressor();
    for (var result : results) {
      write(head(resultBytes(result)));
      for (var series : result) {
        write(head(series.messageBytes()).concat(series.labels));
        points(series).forEach(part -> write(SelectedSeries.samples(part).toByteString()));
      }
    }
    flush();
    response.finish();
  }

  /// Sends one frame of `RemoteChunks` for each series: Prometheus does not join several.
  void chunks(List<List<SelectedSeries>> results) {
    response.start(
        200,
        Map.of(
            "Content-Type",
            "application/x-streamed-protobuf; proto=prometheus.ChunkedReadResponse"));
    for (int query = 0; query < results.size(); query++) {
      var index = RemoteChunks.newBuilder().setQueryIndex(query).build().toByteString();
      results.get(query).forEach(series -> frame(series, index));
    }
    flush();
    response.finish();
  }

  /// The size and the checksum come first, so a long series is encoded three times.
  private void frame(SelectedSeries series, ByteString index) {
    Supplier<Stream<ByteString>> chunks = () -> points(series).map(ReadAnswer::encodeChunks);
    if (series.messageBytes() < PIECE_BYTES) {
      chunks = chunks.get().toList()::stream;
    }
    long size = chunks.get().mapToLong(ByteString::size).sum();
    var begin = index.concat(head(series.labels.size() + size)).concat(series.labels);
    var checksum = new CRC32C();
    Stream.concat(Stream.of(begin), chunks.get())
        .forEach(part -> checksum.update(part.toByteArray()));
    piece.varint(begin.size() + size).u32((int) checksum.getValue());
    write(begin);
    chunks.get().forEach(this::write);
  }

  private static ByteString encodeChunks(SortedPoints points) {
    var series = RemoteChunks.ChunkedSeries.newBuilder();
    for (int first = 0; first < points.size(); first += XorChunk.POINTS) {
      series.addChunks(XorChunk.of(points.slice(first, first + XorChunk.POINTS)));
    }
    return series.build().toByteString();
  }

  private Stream<SortedPoints> points(SelectedSeries series) {
    return series.points(codec).takeWhile(_ -> open);
  }

  private static long resultBytes(List<SelectedSeries> result) {
    return result.stream().mapToLong(each -> elementBytes(each.messageBytes())).sum();
  }

  private static long elementBytes(long messageBytes) {
    return head(messageBytes).size() + messageBytes;
  }

  private static ByteString head(long messageBytes) {
    return ByteStrings.of(new ByteWriter().u8(LIST_TAG).varint(messageBytes).finish());
  }

  private void write(ByteString part) {
    piece.raw(Bytes.wrap(part.toByteArray()));
    if (piece.size() >= PIECE_BYTES) {
      flush();
    }
  }

  private void flush() {
    var bytes = piece.toBytes().toArray();
    piece.clear();
    if (snappy != null) {
      var out = new byte[snappy.maxCompressedLength(bytes.length)];
      int size = snappy.compress(bytes, 0, bytes.length, out, 0, out.length);
      bytes = Arrays.copyOfRange(out, CodedOutputStream.computeUInt32SizeNoTag(bytes.length), size);
    }
    open = open && (bytes.length == 0 || response.send(bytes));
  }
}

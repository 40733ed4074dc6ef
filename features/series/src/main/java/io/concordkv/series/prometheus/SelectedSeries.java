package io.concordkv.series.prometheus;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.proto.v1.RemoteSeries;
import io.concordkv.series.points.ColumnCodec;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SortedPoints;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/// A series in the response of a remote read, with its points in compressed parts.
final class SelectedSeries {
  /// The order of Prometheus, which merges streamed series without sorting them.
  static final Comparator<SelectedSeries> ORDER = Comparator.comparing(each -> each.sortKey);

  private static final int PART_POINTS = 32 * XorChunk.POINTS;
  private static final int SERIES_BYTES = 192;
  private static final int PART_BYTES = 64;

  /// An encoded `RemoteSeries` without samples.
  final ByteString labels;

  private final Bytes sortKey;
  private final List<Bytes> parts = new ArrayList<>(1);
  private long messageBytes;

  SelectedSeries(SeriesName name, RemoteCalls calls) {
    var sorted = new TreeMap<String, String>(SeriesName.LABEL_ORDER);
    sorted.putAll(name.labels());
    sorted.put(SeriesName.NAME_LABEL, name.name());
    var series = RemoteSeries.newBuilder();
    var key = new StringBuilder();
    sorted.forEach((label, value) -> {
      series.addLabelsBuilder().setName(label).setValue(value);
      key.append(terminated(label)).append(terminated(value));
    });
    labels = series.build().toByteString();
    sortKey = Bytes.of(key.toString());
    messageBytes = labels.size();
    calls.reserve(SERIES_BYTES + messageBytes + sortKey.length());
  }

  /// A text sorts before its continuations, also before those with a zero.
  private static String terminated(String text) {
    return text.replace("\0", "\0\1") + "\0\0";
  }

  /// Adds points behind the present ones.
  void add(SortedPoints points, RemoteCalls calls) {
    for (int first = 0; first < points.size(); first += PART_POINTS) {
      var some = points.slice(first, first + PART_POINTS);
      var part = new ColumnCodec.Encoder();
      part.add(0, some);
      parts.add(part.compressed());
      calls.reserve((long) PART_BYTES + parts.getLast().length());
      messageBytes += samples(some).getSerializedSize();
    }
  }

  /// The size as a `RemoteSeries`.
  long messageBytes() {
    return messageBytes;
  }

  /// Decodes the points part by part.
  Stream<SortedPoints> points(ColumnCodec codec) {
    return parts.stream()
        .map(part -> codec.block(new KeyValue(Bytes.EMPTY, 0, 0, 0, 0, part)).column().decode());
  }

  /// A message without labels.
  static RemoteSeries samples(SortedPoints points) {
    var series = RemoteSeries.newBuilder();
    for (int i = 0; i < points.size(); i++) {
      series.addSamples(
          RemoteSeries.Sample.newBuilder().setMillis(points.time(i)).setValue(points.value(i)));
    }
    return series.build();
  }
}

package io.concordkv.server.prometheus;

import io.concordkv.base.ConcordException;
import io.concordkv.proto.v1.AppendSeriesRequest;
import io.concordkv.proto.v1.RemoteSeries;
import io.concordkv.proto.v1.RemoteSeriesList;
import io.concordkv.proto.v1.SeriesGrpc;
import io.concordkv.proto.v1.SeriesPoints;
import io.concordkv.server.points.SeriesName;
import io.concordkv.server.points.SortedPoints;
import io.grpc.StatusException;
import java.util.Map;

/// Appends the samples of a remote write.
final class RemoteWrite {
  /// The size of one append. It is below the limits for series and points, too.
  private static final int BATCH_BYTES = 512 << 10;

  /// The memory of a batch, as a multiple of its size.
  private static final int BATCH_FACTOR = 6;

  private static final int SERIES_BYTES = 64;
  private static final int PART_SAMPLES = 10_000;

  private RemoteWrite() {}

  /// Stores the valid series before it fails for a wrong one, since the sender drops the request.
  static void run(RemoteSeriesList request, RemoteCalls calls) throws StatusException {
    calls.reserve((long) BATCH_FACTOR * Math.min(BATCH_BYTES, request.getSerializedSize()));
    ConcordException wrong = null;
    var batch = AppendSeriesRequest.newBuilder();
    long bytes = 0;
    for (var series : request.getSeriesList()) {
      for (int first = 0; first < series.getSamplesCount(); first += PART_SAMPLES) {
        try {
          var points = points(series, first);
          batch.addSeries(points);
          bytes += SERIES_BYTES + points.getSerializedSize();
        } catch (ConcordException e) {
          wrong = e;
        }
        if (bytes >= BATCH_BYTES) {
          var _ = calls.call(SeriesGrpc.getAppendMethod(), batch.build());
          batch.clear();
          bytes = 0;
        }
      }
    }
    var _ = calls.call(SeriesGrpc.getAppendMethod(), batch.build());
    if (wrong != null) {
      throw wrong;
    }
  }

  private static SeriesPoints points(RemoteSeries series, int first) {
    var points =
        SeriesName.of(
                series.getLabelsList().stream()
                    .map(each -> Map.entry(each.getName(), each.getValue()))
                    .toList())
            .message();
    series
        .getSamplesList()
        .subList(first, Math.min(series.getSamplesCount(), first + PART_SAMPLES))
        .forEach(each -> points.addTimes(each.getMillis()).addValues(each.getValue()));
    var built = points.build();
    SortedPoints.check(built);
    return built;
  }
}

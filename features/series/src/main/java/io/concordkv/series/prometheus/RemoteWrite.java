package io.concordkv.series.prometheus;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.concordkv.base.ConcordException;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.v1.AppendSeriesRequest;
import io.concordkv.proto.v1.RemoteSeries;
import io.concordkv.proto.v1.RemoteSeriesList;
import io.concordkv.proto.v1.SeriesGrpc;
import io.concordkv.proto.v1.SeriesPoints;
import io.concordkv.series.points.DroppedData;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SortedPoints;
import io.grpc.StatusException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Appends the samples of a remote write.
final class RemoteWrite {
  /// The largest size of an append. It is below the limits for series and points, too.
  private static final int BATCH_BYTES = 512 << 10;

  /// The memory of a batch, as a multiple of its size.
  private static final int BATCH_FACTOR = 6;

  private static final int SERIES_TAG =
      RemoteSeriesList.SERIES_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int METADATA_TAG = 3 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  /// Remote write 2.0 has its series in another field, so its requests would look empty.
  private static final int VERSION_2_SERIES_TAG = 5 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private static final int SERIES_BYTES = 64;
  private static final int PART_SAMPLES = 10_000;

  private final RemoteCalls calls;
  private final List<SeriesPoints> batch = new ArrayList<>();
  private long bytes;
  private long expired;
  private long histograms;
  private long exemplars;
  private @Nullable ConcordException wrong;

  private RemoteWrite(RemoteCalls calls) {
    this.calls = calls;
  }

  /// Stores all that it can before it fails for the rest, since the sender drops the request. Only
  /// metadata is dropped with a success, because Prometheus sends it by default.
  ///
  /// @param request an encoded [RemoteSeriesList]
  static void run(byte[] request, RemoteCalls calls, DroppedData dropped)
      throws StatusException, IOException {
    calls.reserve((long) BATCH_FACTOR * Math.min(BATCH_BYTES, request.length));
    var write = new RemoteWrite(calls);
    long metadata = 0;
    var in = CodedInputStream.newInstance(request);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == SERIES_TAG) {
        write.add(in.readBytes());
      } else if (tag == VERSION_2_SERIES_TAG) {
        throw SeriesName.invalid(
            "the body is a request of remote write 2.0: use 1.0 (prometheus.WriteRequest)");
      } else {
        metadata += tag == METADATA_TAG ? 1 : 0;
        var _ = in.skipField(tag);
      }
    }
    write.append(write.batch);
    dropped.unsupported(write.histograms, write.exemplars, metadata);
    if (write.wrong != null) {
      throw write.wrong;
    }
    requireNone(
        write.expired,
        "samples are older than the retention. Send times in milliseconds, check the sender's clock, or use `concord series alter --retention`");
    requireNone(write.histograms, "native histograms are not supported. Send classic histograms");
    requireNone(write.exemplars, "exemplars are not supported. Turn off send_exemplars");
  }

  private static void requireNone(long dropped, String cause) {
    if (dropped > 0) {
      throw SeriesName.invalid("the other data was stored, but " + dropped + " " + cause);
    }
  }

  private void add(ByteString encoded) throws StatusException {
    RemoteSeries series;
    try {
      series = RemoteSeries.parseFrom(encoded);
    } catch (InvalidProtocolBufferException e) {
      wrong =
          SeriesName.invalid(
              "a series has a label that is not UTF-8, or is malformed: drop it with write_relabel_configs");
      return;
    }
    histograms += series.getHistogramsCount();
    exemplars += series.getExemplarsCount();
    for (int first = 0; first < series.getSamplesCount(); first += PART_SAMPLES) {
      try {
        var points = points(series, first);
        batch.add(points);
        bytes += SERIES_BYTES + points.getSerializedSize();
      } catch (ConcordException e) {
        wrong = e;
      }
      if (bytes >= BATCH_BYTES) {
        append(batch);
        batch.clear();
        bytes = 0;
      }
    }
  }

  /// Halves an append that is too large. The limit may be that of another member.
  private void append(List<SeriesPoints> all) throws StatusException {
    try {
      expired +=
          calls
              .call(
                  SeriesGrpc.getAppendMethod(),
                  AppendSeriesRequest.newBuilder().addAllSeries(all).setSkipExpired(true).build())
              .getExpired();
    } catch (StatusException e) {
      if (all.isEmpty() || !ErrorStatuses.isTooLarge(e.getStatus())) {
        throw e;
      }
      int points = all.getFirst().getTimesCount();
      if (all.size() > 1) {
        append(all.subList(0, all.size() / 2));
        append(all.subList(all.size() / 2, all.size()));
      } else if (points > 1) {
        append(part(all.getFirst(), 0, points / 2));
        append(part(all.getFirst(), points / 2, points));
      } else {
        wrong = SeriesName.invalid("the labels of a series exceed --max-request-bytes");
      }
    }
  }

  private static List<SeriesPoints> part(SeriesPoints all, int from, int to) {
    return List.of(
        all.toBuilder()
            .clearTimes()
            .clearValues()
            .addAllTimes(all.getTimesList().subList(from, to))
            .addAllValues(all.getValuesList().subList(from, to))
            .build());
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

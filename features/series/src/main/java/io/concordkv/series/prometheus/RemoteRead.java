package io.concordkv.series.prometheus;

import io.concordkv.edge.gateway.GatewayResponse;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.v1.RangeSeriesRequest;
import io.concordkv.proto.v1.RangeSeriesResponse;
import io.concordkv.proto.v1.RemoteReadRequest;
import io.concordkv.proto.v1.SeriesGrpc;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SortedPoints;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.List;

/// Responds to a remote read. It reads all points before it sends the first one, and keeps them
/// compressed: chunks must be sorted, samples begin with their size, and a failure needs a status.
final class RemoteRead {
  private static final int SAMPLES = 0;
  private static final int CHUNKS = 1;
  private static final int MAX_QUERIES = 100;

  private RemoteRead() {}

  static void run(RemoteReadRequest request, RemoteCalls calls, GatewayResponse response)
      throws StatusException {
    int type =
        request.getAcceptedTypesCount() == 0
            ? SAMPLES
            : request.getAcceptedTypesList().stream()
                .filter(each -> each == SAMPLES || each == CHUNKS)
                .findFirst()
                .orElseThrow(() ->
                    SeriesName.invalid(
                        "remote read has the response types SAMPLES and STREAMED_XOR_CHUNKS"));
    if (request.getQueriesCount() > MAX_QUERIES) {
      throw SeriesName.invalid("a remote read may have at most 100 queries");
    }
    calls.reserve(ReadAnswer.WORKING_BYTES);
    var results = new ArrayList<List<SelectedSeries>>();
    for (var query : request.getQueriesList()) {
      results.add(result(query, calls));
    }
    if (type == CHUNKS) {
      new ReadAnswer(response).chunks(results);
    } else {
      new ReadAnswer(response).samples(results);
    }
  }

  private static List<SelectedSeries> result(RemoteReadRequest.Selection query, RemoteCalls calls)
      throws StatusException {
    long end = Math.min(query.getLastMillis(), SortedPoints.END_MILLIS) + 1;
    var range =
        RangeSeriesRequest.newBuilder()
            .addAllMatchers(query.getMatchersList())
            .setFromMillis(Math.min(query.getFirstMillis(), end))
            .setToMillis(end);
    var all = new ArrayList<SelectedSeries>();
    SeriesName last = null;
    do {
      var page = page(range.build(), calls);
      for (var series : page.getSeriesList()) {
        var name = SeriesName.of(series);
        if (!name.equals(last)) {
          all.add(new SelectedSeries(name, calls));
          last = name;
        }
        all.getLast().add(SortedPoints.of(series), calls);
      }
      range.setAfter(page.getNext());
    } while (!range.getAfter().isEmpty());
    all.sort(SelectedSeries.ORDER);
    return all;
  }

  private static RangeSeriesResponse page(RangeSeriesRequest request, RemoteCalls calls)
      throws StatusException {
    try {
      return calls.call(SeriesGrpc.getRangeMethod(), request);
    } catch (StatusException e) {
      if (ErrorStatuses.isTooLarge(e.getStatus())) {
        throw SeriesName.invalid(
            "the selector has %d bytes: select fewer values, or raise --max-request-bytes"
                .formatted(request.getSerializedSize()));
      }
      throw e;
    }
  }
}

package io.concordkv.server.prometheus;

import com.google.protobuf.ByteString;
import com.google.protobuf.WireFormat;
import io.concordkv.base.ByteWriter;
import io.concordkv.proto.v1.RangeSeriesRequest;
import io.concordkv.proto.v1.RemoteReadRequest;
import io.concordkv.proto.v1.RemoteSeries;
import io.concordkv.proto.v1.SeriesGrpc;
import io.concordkv.proto.v1.SeriesPoints;
import io.concordkv.server.points.SeriesName;
import io.concordkv.server.points.SortedPoints;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.TreeMap;

/// Answers a remote read with samples. The answer is kept encoded, which takes a third of the
/// memory of its messages: encoded parts of a message can be joined.
final class RemoteRead {
  /// The field of the results in the answer, and of the series in a result.
  private static final int LIST_TAG = 1 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  /// The parts, their copy in one array, and its compressed forms.
  private static final int COPIES = 4;

  private static final int SAMPLE_BYTES = 20;
  private static final int PART_SAMPLES = 1000;
  private static final int MAX_QUERIES = 100;

  private RemoteRead() {}

  /// Returns an encoded `RemoteReadResponse`.
  static byte[] run(RemoteReadRequest request, RemoteCalls calls) throws StatusException {
    if (request.getAcceptedTypesCount() > 0 && !request.getAcceptedTypesList().contains(0)) {
      throw SeriesName.invalid("remote read has only the response type SAMPLES");
    }
    if (request.getQueriesCount() > MAX_QUERIES) {
      throw SeriesName.invalid("a remote read may have 100 queries");
    }
    var answer = ByteString.EMPTY;
    for (var query : request.getQueriesList()) {
      answer = answer.concat(element(result(query, calls)));
    }
    return answer.toByteArray();
  }

  private static ByteString result(RemoteReadRequest.Selection query, RemoteCalls calls)
      throws StatusException {
    long end = Math.min(query.getLastMillis(), SortedPoints.END_MILLIS) + 1;
    var range =
        RangeSeriesRequest.newBuilder()
            .addAllMatchers(query.getMatchersList())
            .setFromMillis(Math.min(query.getFirstMillis(), end))
            .setToMillis(end);
    var all = new ArrayList<ByteString>();
    SeriesName last = null;
    do {
      var page = calls.call(SeriesGrpc.getRangeMethod(), range.build());
      for (var series : page.getSeriesList()) {
        var name = SeriesName.of(series);
        if (!name.equals(last)) {
          all.add(labels(name));
          calls.reserve((long) COPIES * (all.getLast().size() + SAMPLE_BYTES));
          last = name;
        }
        calls.reserve((long) COPIES * SAMPLE_BYTES * series.getTimesCount());
        all.add(all.removeLast().concat(samples(series)));
      }
      range.setAfter(page.getNext());
    } while (!range.getAfter().isEmpty());
    return ByteString.copyFrom(all.stream().map(RemoteRead::element).toList());
  }

  private static ByteString labels(SeriesName name) {
    var sorted = new TreeMap<String, String>(SeriesName.LABEL_ORDER);
    sorted.putAll(name.labels());
    sorted.put(SeriesName.NAME_LABEL, name.name());
    var series = RemoteSeries.newBuilder();
    sorted.forEach((label, value) -> series.addLabelsBuilder().setName(label).setValue(value));
    return series.build().toByteString();
  }

  private static ByteString samples(SeriesPoints series) {
    var all = ByteString.EMPTY;
    var part = RemoteSeries.newBuilder();
    for (int i = 0; i < series.getTimesCount(); i++) {
      part.addSamples(
          RemoteSeries.Sample.newBuilder()
              .setMillis(series.getTimes(i))
              .setValue(series.getValues(i)));
      if (part.getSamplesCount() == PART_SAMPLES) {
        all = all.concat(part.build().toByteString());
        part.clear();
      }
    }
    return all.concat(part.build().toByteString());
  }

  private static ByteString element(ByteString message) {
    return ByteString.copyFrom(
            new ByteWriter().u8(LIST_TAG).varint(message.size()).finish().toArray())
        .concat(message);
  }
}

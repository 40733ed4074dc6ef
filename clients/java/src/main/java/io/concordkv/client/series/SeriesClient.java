package io.concordkv.client.series;

import io.concordkv.proto.v1.AlterSeriesRequest;
import io.concordkv.proto.v1.AppendSeriesRequest;
import io.concordkv.proto.v1.AppendSeriesResponse;
import io.concordkv.proto.v1.CreateSeriesRequest;
import io.concordkv.proto.v1.DeleteSeriesRequest;
import io.concordkv.proto.v1.LabelMatcher;
import io.concordkv.proto.v1.ListSeriesKeyspacesRequest;
import io.concordkv.proto.v1.ListSeriesRequest;
import io.concordkv.proto.v1.RangeSeriesRequest;
import io.concordkv.proto.v1.SeriesColumn;
import io.concordkv.proto.v1.SeriesGrpc;
import io.concordkv.proto.v1.SeriesKeyspace;
import io.concordkv.proto.v1.SeriesPoints;
import io.concordkv.proto.v1.SeriesSettings;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// The time series of the client's keyspace. It is thread-safe. [#create], [#alter] and
/// [#keyspaces] work with a client of the default keyspace.
///
/// A selector has the notation of Prometheus: `temperature{room=~"a|b"}`. Put text of users into
/// the `matchers` of a request, where it needs no escapes.
///
/// A failed call throws a [io.concordkv.client.ClientException]. After
/// [io.concordkv.client.ClientException.OutcomeUnknown], a change may have been applied: check the
/// current state before you retry.
public final class SeriesClient {
  /// Internal: the connection that `ConcordClient` provides.
  public interface Calls {
    /// Sends a request and waits for its response.
    ///
    /// @param repeatable whether several members may execute the call
    <Q, A> A call(MethodDescriptor<Q, A> method, Q request, boolean repeatable);
  }

  private final Calls calls;

  /// Internal: applications call `ConcordClient.series`.
  public SeriesClient(Calls calls) {
    this.calls = calls;
  }

  /// Creates a keyspace for series, with one shard.
  ///
  /// @param retention the age at which points are deleted, or zero to keep them forever
  public SeriesKeyspace create(String keyspace, Duration retention) {
    return create(
        CreateSeriesRequest.newBuilder()
            .setName(keyspace)
            .setSettings(SeriesSettings.newBuilder().setRetentionMillis(retention.toMillis()))
            .build());
  }

  /// Creates a keyspace for series, with all settings of the request.
  public SeriesKeyspace create(CreateSeriesRequest request) {
    return calls.call(SeriesGrpc.getCreateMethod(), request, false);
  }

  /// Changes the settings of a time series keyspace. Unset fields keep their values.
  public SeriesKeyspace alter(String keyspace, SeriesSettings settings) {
    return calls.call(
        SeriesGrpc.getAlterMethod(),
        AlterSeriesRequest.newBuilder().setName(keyspace).setSettings(settings).build(),
        false);
  }

  /// All keyspaces for series.
  public List<SeriesKeyspace> keyspaces() {
    return calls
        .call(
            SeriesGrpc.getListKeyspacesMethod(),
            ListSeriesKeyspacesRequest.getDefaultInstance(),
            true)
        .getKeyspacesList();
  }

  /// Stores one point, which costs as much as a put. Its time is cut to milliseconds.
  public AppendSeriesResponse append(
      String name, Map<String, String> labels, Instant time, double value) {
    return append(
        List.of(
            SeriesPoints.newBuilder()
                .setName(name)
                .putAllLabels(labels)
                .addTimes(time.toEpochMilli())
                .addValues(value)
                .build()));
  }

  /// Stores up to 100,000 points of up to 10,000 series. The call is sent once. A failed call may
  /// have stored some points. It is safe to repeat: the last value for a time wins. The call fails
  /// if a point is older than the retention.
  public AppendSeriesResponse append(List<SeriesPoints> series) {
    return append(AppendSeriesRequest.newBuilder().addAllSeries(series).build());
  }

  /// Stores the points of a request. With `skip_expired`, old points are counted, and are no error.
  public AppendSeriesResponse append(AppendSeriesRequest request) {
    return calls.call(SeriesGrpc.getAppendMethod(), request, false);
  }

  /// Returns the points from `from` to before `to`.
  public List<SeriesPoints> range(String selector, Instant from, Instant to) {
    return range(selector, from, to, Duration.ZERO);
  }

  /// Returns a column for each measure, with a value for each step that has points.
  public List<SeriesPoints> range(
      String selector, Instant from, Instant to, Duration step, SeriesColumn.Measure... measures) {
    return range(
        RangeSeriesRequest.newBuilder()
            .setSelector(selector)
            .setFromMillis(from.toEpochMilli())
            .setToMillis(to.toEpochMilli())
            .setStepMillis(step.toMillis())
            .addAllMeasures(List.of(measures))
            .build());
  }

  /// Reads all pages, and returns each series once.
  public List<SeriesPoints> range(RangeSeriesRequest request) {
    var all = new LinkedHashMap<List<Object>, SeriesPoints.Builder>();
    scan(
        request,
        part ->
            all.merge(
                List.of(part.getName(), part.getLabelsMap()),
                part.toBuilder(),
                SeriesClient::join));
    return all.values().stream().map(SeriesPoints.Builder::build).toList();
  }

  private static SeriesPoints.Builder join(SeriesPoints.Builder first, SeriesPoints.Builder next) {
    for (int i = 0; i < next.getColumnsCount(); i++) {
      first.getColumnsBuilder(i).addAllValues(next.getColumns(i).getValuesList());
    }
    return first.addAllTimes(next.getTimesList()).addAllValues(next.getValuesList());
  }

  /// Reads a range with the memory of one page. A long series arrives in successive parts.
  public void scan(RangeSeriesRequest request, Consumer<SeriesPoints> receiver) {
    var next = request.toBuilder();
    do {
      var page = calls.call(SeriesGrpc.getRangeMethod(), next.build(), true);
      page.getSeriesList().forEach(receiver);
      next.setAfter(page.getNext());
    } while (!next.getAfter().isEmpty());
  }

  /// Returns the names and labels of series.
  ///
  /// @param selector selects the series. An empty one selects all
  public List<SeriesPoints> list(String selector, LabelMatcher... matchers) {
    var all = new ArrayList<SeriesPoints>();
    var next =
        ListSeriesRequest.newBuilder().setSelector(selector).addAllMatchers(List.of(matchers));
    do {
      var page = calls.call(SeriesGrpc.getListMethod(), next.build(), true);
      all.addAll(page.getSeriesList());
      next.setAfter(page.getNext());
    } while (!next.getAfter().isEmpty());
    return all;
  }

  /// Deletes series with all their points, and returns their number.
  public long delete(String selector, LabelMatcher... matchers) {
    return calls
        .call(
            SeriesGrpc.getDeleteMethod(),
            DeleteSeriesRequest.newBuilder()
                .setSelector(selector)
                .addAllMatchers(List.of(matchers))
                .build(),
            false)
        .getDeleted();
  }
}

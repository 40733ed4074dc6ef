package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.proto.v1.ListSeriesResponse;
import io.concordkv.proto.v1.RangeSeriesRequest;
import io.concordkv.proto.v1.RangeSeriesResponse;
import io.concordkv.proto.v1.SeriesColumn;
import io.concordkv.proto.v1.SeriesPoints;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SeriesSelector;
import io.concordkv.series.points.SortedPoints;
import io.concordkv.series.points.StepGrid;
import io.concordkv.series.points.StepMeasures;
import io.grpc.StatusException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Builds one page of `Range` or `List`. A page ends at a size or after a time, but never inside a
/// step. Its `next` has the time and the key of the series at which the following page begins.
final class SeriesPage {
  /// Limit of the memory of a page. Its encoding is smaller than the 4 MiB that gRPC clients
  /// accept.
  private static final long MAX_BYTES = 3 << 20;

  private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// A number in a growing list, and its encoding.
  private static final int NUMBER_BYTES = 32;

  private static final int SERIES_BYTES = 1024;
  private static final int LABEL_BYTES = 160;

  /// The size of the names that are checked before their points are read, about 200.
  private static final int GROUP_BYTES = 256 << 10;

  private interface Preparation {
    void run() throws StatusException;
  }

  private final RangeSeriesRequest request;
  private final SeriesReader reader;
  private final SeriesSelector selector;
  private final AssembledAnswer.Part memory;
  private final List<SeriesColumn.Measure> measures;
  private final StepGrid steps;
  private final Bytes firstKey;
  private final long firstMillis;
  private final long startNanos = System.nanoTime();
  private final RangeSeriesResponse.Builder page = RangeSeriesResponse.newBuilder();
  private long bytes;
  private final Map<Bytes, SeriesName> group = new LinkedHashMap<>();
  private long groupBytes;
  private long graceNanos;

  /// Whether the next page would begin behind the begin of this one.
  private boolean advanced;

  SeriesPage(RangeSeriesRequest request, SeriesReader reader, AssembledAnswer answer) {
    this.request = request;
    this.reader = reader;
    memory = answer.part();
    answer.part().resize(GROUP_BYTES);
    selector =
        new SeriesSelector(request.getSelector(), request.getMatchersList(), answer.part()::resize);
    long step = request.getStepMillis();
    if (step < 0
        || step > SortedPoints.END_MILLIS
        || (step == 0 && request.getMeasuresCount() > 0)) {
      throw SeriesName.invalid("measures need a step from 1 millisecond to 8,000 years");
    }
    if (request.getMeasuresList().stream().distinct().count() < request.getMeasuresCount()) {
      throw SeriesName.invalid("the request has a measure twice");
    }
    if (request.hasFromMillis()
        && request.hasToMillis()
        && request.getFromMillis() > request.getToMillis()) {
      throw SeriesName.invalid("the range ends before it begins");
    }
    measures =
        step > 0 && request.getMeasuresCount() == 0
            ? List.of(SeriesColumn.Measure.AVG)
            : request.getMeasuresList();
    steps = new StepGrid(step, request.getTimeZone());
    page.setTimeZone(request.getTimeZone());
    var after = new ByteReader(Bytes.wrap(request.getAfter().toByteArray()));
    firstMillis = after.remaining() > Long.BYTES ? after.u64() : Long.MIN_VALUE;
    firstKey = after.rest();
    if (!firstKey.isEmpty() && !selector.span().contains(firstKey)) {
      throw SeriesName.invalid("`after` is not the `next` of an earlier page");
    }
  }

  ListSeriesResponse list() throws StatusException {
    select(
        () -> {},
        (_, name) -> {
          add(name.message().build());
          return true;
        });
    return ListSeriesResponse.newBuilder()
        .addAllSeries(page.getSeriesList())
        .setNext(page.getNext())
        .build();
  }

  /// @param oldestMillis earlier points have expired
  RangeSeriesResponse range(long oldestMillis) throws StatusException {
    long from =
        request.hasFromMillis() ? Math.max(oldestMillis, request.getFromMillis()) : oldestMillis;
    long end =
        request.hasToMillis()
            ? Math.clamp(request.getToMillis(), SortedPoints.FIRST_MILLIS, SortedPoints.END_MILLIS)
            : SortedPoints.END_MILLIS;
    Preparation prefetch =
        () ->
            reader
                .points()
                .prefetch(
                    group.keySet().stream().filter(key -> !key.equals(firstKey)).toList(),
                    from,
                    end - 1);
    select(
        prefetch,
        (key, name) -> {
          var rows = new Rows(key, name);
          reader
              .points()
              .points(
                  key,
                  key.equals(firstKey) ? Math.max(from, firstMillis) : from,
                  end - 1,
                  rows::accept);
          rows.endStep();
          if (rows.series.getTimesCount() > 0) {
            add(rows.series.build());
          }
          return page.getNext().isEmpty();
        });
    return page.build();
  }

  @SuppressWarnings("ThreadPriorityCheck") // Virtual threads are never preempted.
  private void select(Preparation prepare, SeriesReader.NameVisitor visitor)
      throws StatusException {
    reader.names(
        selector.span(),
        firstKey,
        (key, name) -> {
          if ((groupBytes >= GROUP_BYTES || isLate())
              && (!visitGroup(prepare, visitor) || endsAt(key))) {
            return false;
          }
          if (selector.matches(name)) {
            group.put(key, name);
          }
          advanced |= group.isEmpty();
          groupBytes += bytes(name.labels());
          // Expressions can take long, and other calls need the carrier of this virtual thread.
          Thread.yield();
          return true;
        });
    if (page.getNext().isEmpty()) {
      boolean _ = visitGroup(prepare, visitor);
    }
  }

  /// Returns false if the page is complete.
  private boolean visitGroup(Preparation prepare, SeriesReader.NameVisitor visitor)
      throws StatusException {
    long beforeNanos = System.nanoTime();
    prepare.run();
    // A slow prefetch would otherwise be repeated for each of its series.
    graceNanos = System.nanoTime() - beforeNanos;
    for (var each : group.entrySet()) {
      if (endsAt(each.getKey()) || !visitor.visit(each.getKey(), each.getValue())) {
        return false;
      }
      advanced = true;
    }
    group.clear();
    groupBytes = 0;
    graceNanos = 0;
    return true;
  }

  /// Ends the page before a series, if it is full or late.
  private boolean endsAt(Bytes key) {
    boolean ends = advanced && (bytes >= MAX_BYTES || isLate());
    if (ends) {
      continueAt(key, Long.MIN_VALUE);
    }
    return ends;
  }

  private static long bytes(Map<String, String> labels) {
    return SERIES_BYTES
        + labels.entrySet().stream()
            .mapToLong(
                each -> LABEL_BYTES + 5L * (each.getKey().length() + each.getValue().length()))
            .sum();
  }

  private boolean isLate() {
    return System.nanoTime() - startNanos > MAX_NANOS + graceNanos;
  }

  private void continueAt(Bytes key, long millis) {
    page.setNext(ByteStrings.of(new ByteWriter().u64(millis).raw(key).finish()));
  }

  private void add(SeriesPoints series) {
    bytes += bytes(series.getLabelsMap());
    memory.resize(bytes);
    page.addSeries(series);
  }

  /// The points or steps of one series.
  private final class Rows {
    private final Bytes key;
    private final SeriesPoints.Builder series;
    private @Nullable StepMeasures open;
    private long openMillis;

    Rows(Bytes key, SeriesName name) {
      this.key = key;
      series = name.message();
      measures.forEach(each ->
          series
              .addColumnsBuilder()
              .setMeasureValue(each == SeriesColumn.Measure.UNRECOGNIZED ? -1 : each.getNumber()));
    }

    /// Returns false if the page is complete.
    boolean accept(SortedPoints points) {
      long step = request.getStepMillis();
      long rowBytes = NUMBER_BYTES * (1L + Math.max(1, measures.size()));
      boolean late = isLate();
      memory.resize(Math.min(MAX_BYTES, bytes + points.size() * rowBytes));
      for (int i = 0; i < points.size(); i++) {
        long time = points.time(i);
        double value = points.value(i);
        if (step > 0 && Double.isNaN(value)) {
          continue;
        }
        if (open != null && steps.begin(time) <= openMillis) {
          open.add(value);
          continue;
        }
        endStep();
        if (advanced && (late || bytes >= MAX_BYTES)) {
          continueAt(key, time);
          return false;
        }
        advanced = true;
        bytes += rowBytes;
        if (step == 0) {
          series.addTimes(time).addValues(value);
        } else {
          openMillis = steps.begin(time);
          open = new StepMeasures();
          open.add(value);
        }
      }
      return true;
    }

    void endStep() {
      var ended = open;
      if (ended != null) {
        series.addTimes(openMillis);
        series
            .getColumnsBuilderList()
            .forEach(column -> column.addValues(ended.get(column.getMeasure())));
        open = null;
      }
    }
  }
}

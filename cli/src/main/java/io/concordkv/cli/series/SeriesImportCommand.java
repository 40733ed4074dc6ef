package io.concordkv.cli.series;

import io.concordkv.base.ConcordException;
import io.concordkv.cli.rows.RefusedRow;
import io.concordkv.cli.rows.RepeatedItems;
import io.concordkv.cli.rows.RowFields;
import io.concordkv.cli.rows.RowFile;
import io.concordkv.cli.rows.RowOptions;
import io.concordkv.cli.transfer.RepeatedWrites;
import io.concordkv.proto.v1.AppendSeriesRequest;
import io.concordkv.proto.v1.SeriesPoints;
import io.concordkv.series.points.SelectorText;
import io.concordkv.series.points.SeriesName;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/// Appends the numbers of a table.
@Command(
    name = "import",
    description = "Append the rows of a CSV or JSON Lines file: KEYSPACE FILE",
    footer = {
      "",
      "Without --values, the file has the columns series, time and value, as from range -w csv."
    })
final class SeriesImportCommand extends OfSeries {
  private static final int BATCH_BYTES = 512 << 10;
  private static final int POINT_BYTES = 18;
  private static final int SERIES_BYTES = 64;
  private static final int SEEN_POINT_BYTES = 112;
  private static final int MAX_SHARED_NAMES = 100_000;

  /// The place of a point, which holds one value.
  private record Slot(SeriesName series, long millis) {}

  private record Point(Slot slot, double value) {}

  @Option(
      names = "--time",
      paramLabel = "COLUMN",
      description = "has dates, times, or seconds or milliseconds since 1970; default: time")
  private String time = "time";

  @Option(
      names = "--time-format",
      paramLabel = "seconds|milliseconds|digits",
      description = "format of numeric times; digits: as in 202603011000; default: detected")
  private SeriesTimes.@Nullable NumberFormat timeFormat;

  @Option(
      names = "--values",
      split = ",",
      paramLabel = "COLUMN",
      description = "each becomes a series of its name")
  private List<String> values = List.of();

  @Option(
      names = "--labels",
      split = ",",
      paramLabel = "COLUMN",
      description = "each becomes a label")
  private List<String> labels = List.of();

  @Option(
      names = "--last-wins",
      description =
          "of several points with the same series and time, store the last one; default: stop")
  private boolean lastWins;

  @Option(
      names = "--round",
      description = "truncate times to milliseconds, and round integers above 2^53; default: stop")
  private boolean round;

  @Mixin private final RowOptions rows = new RowOptions();

  @Override
  public void run() throws IOException {
    var name = arguments(2, 2, "KEYSPACE FILE").getLast();
    if (values.isEmpty() && !labels.isEmpty()) {
      throw badArguments("--labels needs the columns with numbers: --values=...");
    }
    var needed =
        Stream.of(List.of(time), values.isEmpty() ? List.of("series", "value") : values, labels)
            .flatMap(List::stream)
            .toList();
    var batch = new Batch();
    try (var file = new RowFile(name, rows, session())) {
      file.analyze(needed, labels, needed);
      var repeated = check(file);
      try {
        file.read((line, row) -> {
          for (var point : points(line, row.value())) {
            if (repeated.nextIsSuperseded()) {
              batch.superseded++;
            } else {
              batch.add(point);
            }
          }
        });
        batch.flush();
      } finally {
        out().line("Points imported: " + (batch.sent - batch.expired)).flush();
      }
      if (batch.superseded > 0) {
        session().err().println("Points skipped in favor of later ones: " + batch.superseded);
      }
      failIfExpired(batch.expired);
      file.failIfRefused();
    }
  }

  /// Reads the whole file, and stops the import at the first doubt.
  private RepeatedItems<Slot> check(RowFile file) throws IOException {
    // The points of a series share its name, up to the limit.
    var names = new HashMap<SeriesName, SeriesName>();
    var repeated =
        new RepeatedItems<Slot>(
            RepeatedItems.MAX_BYTES,
            slot -> SEEN_POINT_BYTES + (names.containsKey(slot.series) ? 0 : 16 * SERIES_BYTES),
            lastWins,
            slot ->
                "series and time (%s). Add the column that tells them apart to --labels, or add --last-wins"
                    .formatted(Instant.ofEpochMilli(slot.millis)));
    repeated.find(() ->
        file.check((line, row) -> {
          for (var point : points(line, row.value())) {
            var series = point.slot.series;
            if (names.size() < MAX_SHARED_NAMES) {
              names.putIfAbsent(series, series);
            }
            repeated.add(line, new Slot(names.getOrDefault(series, series), point.slot.millis));
          }
        }));
    return repeated;
  }

  private List<Point> points(long line, JsonNode row) {
    var text = RowFields.requirePlain(row, time);
    var millis = SeriesTimes.absolute(text, rows, timeFormat);
    if (millis == null) {
      throw new RefusedRow(
          "\"%.60s\" is not a time, or needs --date-order, --first-year, --utc-offsets or --time-format=seconds|milliseconds|digits. Convert Unix microseconds or nanoseconds to milliseconds first"
              .formatted(text));
    }
    var points = new ArrayList<Point>();
    for (var column : values.isEmpty() ? List.of("value") : values) {
      var value = RowFields.find(row, column);
      if (value != null && !isNumber(RowFields.text(value))) {
        throw new RefusedRow("%.60s in %s is not a number".formatted(value, column));
      } else if (value != null && isOutOfRange(RowFields.text(value))) {
        throw new RefusedRow(
            "%.60s in %s is out of the range of a double".formatted(value, column));
      } else if (value != null) {
        var number = RowFields.text(value);
        if (!round && isRounded(number)) {
          throw RowFile.doubt(
              line,
              "a series keeps integers exactly only up to 2^53. Add --round to round %.60s in %s"
                  .formatted(number, column));
        }
        points.add(
            new Point(new Slot(name(line, row, column), millis), Double.parseDouble(number)));
      }
    }
    if (!round && !points.isEmpty() && SeriesTimes.isTruncated(text, millis)) {
      throw RowFile.doubt(
          line, "a series keeps only milliseconds. Add --round to truncate %.60s".formatted(text));
    }
    return points;
  }

  private SeriesName name(long line, JsonNode row, String column) {
    var found = new HashMap<String, String>();
    for (var label : labels) {
      var value = RowFields.find(row, label);
      RowFields.requireScalar(line, label, value);
      found.put(label, value == null ? "" : RowFields.text(value).strip());
    }
    try {
      return values.isEmpty()
          ? SelectorText.series(RowFields.require(row, "series"))
          : new SeriesName(column, found);
    } catch (ConcordException e) {
      throw new RefusedRow(String.valueOf(e.getMessage()));
    }
  }

  private final class Batch {
    private final Map<SeriesName, SeriesPoints.Builder> all = new LinkedHashMap<>();
    private long bytes;
    private long sent;
    private long expired;
    private long superseded;

    void add(Point point) {
      var series = point.slot.series;
      bytes +=
          POINT_BYTES
              + (all.containsKey(series)
                  ? 0
                  : SERIES_BYTES + series.message().build().getSerializedSize());
      all.computeIfAbsent(series, SeriesName::message)
          .addTimes(point.slot.millis)
          .addValues(point.value);
      if (bytes >= BATCH_BYTES) {
        flush();
      }
    }

    void flush() {
      var points = all.values().stream().map(SeriesPoints.Builder::build).toList();
      var request =
          AppendSeriesRequest.newBuilder().addAllSeries(points).setSkipExpired(true).build();
      expired += RepeatedWrites.run(() -> series().append(request)).getExpired();
      sent += points.stream().mapToLong(SeriesPoints::getTimesCount).sum();
      all.clear();
      bytes = 0;
    }
  }
}

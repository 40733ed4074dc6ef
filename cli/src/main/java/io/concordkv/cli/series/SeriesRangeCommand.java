package io.concordkv.cli.series;

import io.concordkv.base.ConcordException;
import io.concordkv.cli.print.CsvOutput;
import io.concordkv.cli.print.TextTable;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.v1.RangeSeriesRequest;
import io.concordkv.proto.v1.SeriesColumn.Measure;
import io.concordkv.series.points.SelectorText;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.StepGrid;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Prints points, or measures for each step.
@Command(
    name = "range",
    description = "Print points, or measures for each step; also with -w csv: KEYSPACE SELECTOR")
final class SeriesRangeCommand extends OfSeries {
  @Option(
      names = "--from",
      paramLabel = "TIME",
      description = "the first time, such as -7d or 2026-01-31; default: the oldest")
  private @Nullable String from;

  @Option(
      names = "--to",
      paramLabel = "TIME",
      description = "the end of the range, exclusive; default: no end")
  private @Nullable String to;

  @Option(
      names = "--step",
      paramLabel = "DURATION",
      description = "print one row for each interval, such as 1h")
  private String step = "0";

  @Option(
      names = "--time-zone",
      paramLabel = "ZONE",
      description =
          "zone for steps, --from, --to and printed times, such as Asia/Shanghai; default: UTC")
  private String zoneName = "";

  private ZoneId zone = ZoneOffset.UTC;

  @Option(names = "--avg", description = "the average of each step; the default")
  private boolean avg;

  @Option(names = "--count", description = "the number of its points")
  private boolean count;

  @Option(names = "--sum", description = "their sum")
  private boolean sum;

  @Option(names = "--min", description = "the lowest value")
  private boolean min;

  @Option(names = "--max", description = "the highest value")
  private boolean max;

  @Option(names = "--first", description = "the earliest value")
  private boolean first;

  @Option(names = "--last", description = "the latest value")
  private boolean last;

  @Override
  public void run() {
    try {
      zone = StepGrid.zone(zoneName.strip());
    } catch (ConcordException e) {
      throw badArguments(String.valueOf(e.getMessage()));
    }
    var request = request();
    var titles = new ArrayList<>(List.of("series", "time"));
    request.getMeasuresList().forEach(each -> titles.add(each.name().toLowerCase(Locale.ROOT)));
    if (request.getMeasuresCount() == 0) {
      titles.add("value");
    }
    if (wantsCsv()) {
      var csv = new CsvOutput(out());
      csv.row(titles);
      rows(request, csv::row);
      return;
    }
    switch (format()) {
      case SIMPLE -> rows(request, row -> out().line(ShownText.of(String.join(" ", texts(row)))));
      case JSON -> series().scan(request, part -> out().foreignLine(json(part)));
      case TABLE -> {
        var table = new TextTable(titles.toArray(String[]::new));
        rows(request, row -> table.row(texts(row).toArray()));
        table.print(out());
      }
      default -> throw format().unsupported();
    }
  }

  private RangeSeriesRequest request() {
    var request =
        RangeSeriesRequest.newBuilder()
            .setSelector(arguments(2, 2, "KEYSPACE SELECTOR").getLast())
            .setStepMillis(SeriesTimes.duration("--step", step));
    var wanted = List.of(avg, count, sum, min, max, first, last);
    IntStream.range(0, wanted.size()).filter(wanted::get).forEach(request::addMeasuresValue);
    if (request.getStepMillis() == 0 && wanted.contains(true)) {
      throw badArguments("a measure needs a step, such as --step=1h");
    } else if (request.getStepMillis() > 0 && !wanted.contains(true)) {
      request.addMeasures(Measure.AVG);
    }
    if (request.getStepMillis() > 0 && !zone.equals(ZoneOffset.UTC)) {
      request.setTimeZone(zone.getId());
    }
    if (from != null) {
      request.setFromMillis(SeriesTimes.time("--from", from, zone));
    }
    if (to != null) {
      request.setToMillis(SeriesTimes.time("--to", to, zone));
    }
    return request.build();
  }

  private void rows(RangeSeriesRequest request, Consumer<List<Object>> receiver) {
    series()
        .scan(
            request,
            part -> {
              var name = SelectorText.of(SeriesName.of(part));
              for (int i = 0; i < part.getTimesCount(); i++) {
                var row =
                    new ArrayList<Object>(
                        List.of(name, shown(Instant.ofEpochMilli(part.getTimes(i)))));
                if (part.getColumnsCount() == 0) {
                  row.add(part.getValues(i));
                }
                for (var column : part.getColumnsList()) {
                  row.add(column.getValues(i));
                }
                receiver.accept(row);
              }
            });
  }

  private String shown(Instant time) {
    return zone.equals(ZoneOffset.UTC)
        ? time.toString()
        : DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(time.atZone(zone));
  }

  private static List<String> texts(List<Object> row) {
    return row.stream()
        .map(cell -> cell instanceof Double number ? CsvOutput.number(number) : cell.toString())
        .toList();
  }
}

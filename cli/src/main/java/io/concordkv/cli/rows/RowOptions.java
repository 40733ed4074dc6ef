package io.concordkv.cli.rows;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that describe a file. Most files need none.
public final class RowOptions {
  /// The rules for a single time, with a zone for times without one.
  public static RowOptions inZone(ZoneId zone) {
    var options = new RowOptions();
    options.zone = zone;
    options.utcOffsets = true;
    return options;
  }

  /// The formats of files.
  public enum Format {
    CSV,
    JSONL
  }

  enum DecimalMark {
    POINT,
    COMMA
  }

  enum DateOrder {
    DMY,
    MDY,
    YMD
  }

  @Option(
      names = "--format",
      paramLabel = "csv|jsonl",
      description = "default: detected from the content")
  @Nullable Format format;

  @Option(
      names = "--encoding",
      paramLabel = "NAME",
      description = "encoding of the file, such as windows-1252, GB18030 or UTF-16; default: UTF-8")
  Charset encoding = StandardCharsets.UTF_8;

  @Option(
      names = "--separator",
      paramLabel = "SIGN",
      description = "cell separator: one character, or tab; default: detected")
  @Nullable String separator;

  @Option(
      names = "--quotes",
      arity = "1",
      paramLabel = "true|false",
      description =
          "whether quotes enclose cells; false: they are text. Default: true, unless ambiguous")
  @Nullable Boolean quotes;

  @Option(names = "--short-rows", description = "rows may omit empty cells at their end")
  boolean shortRows;

  @Option(
      names = "--header-line",
      paramLabel = "N",
      description = "the line with the names of the columns; default: the first below titles")
  @Nullable Long headerLine;

  @Option(
      names = "--columns",
      split = ",",
      paramLabel = "NAME",
      description = "the columns of a file without a header")
  List<String> columns = List.of();

  @Option(
      names = "--text",
      split = ",",
      paramLabel = "COLUMN",
      description = "keep these columns exactly as they are; * for all")
  List<String> text = List.of();

  @Option(
      names = "--number",
      split = ",",
      paramLabel = "COLUMN",
      description = "read these columns as numbers, even if they look like codes")
  List<String> numbers = List.of();

  @Option(
      names = "--missing",
      split = ",",
      paramLabel = "TEXT",
      description = "further cells that mean a missing value, such as ? or -999")
  List<String> missing = List.of();

  @Option(
      names = "--decimal",
      paramLabel = "point|comma",
      description = "the decimal mark; default: detected")
  @Nullable DecimalMark decimal;

  @Option(
      names = "--date-order",
      paramLabel = "dmy|mdy|ymd",
      description = "field order in dates such as 01/02/2026; default: detected")
  @Nullable DateOrder dateOrder;

  @Option(
      names = "--first-year",
      paramLabel = "YEAR",
      description =
          "the earliest year that two digits can mean, such as 1930; default: 69 to 99 and 00 to 29 mean 1969 to 2029")
  @Nullable Integer firstYear;

  @Option(
      names = "--time-zone",
      paramLabel = "ZONE",
      description =
          "zone for times without an offset, such as Europe/Paris; indexes and series assume UTC")
  @Nullable ZoneId zone;

  @Option(
      names = "--utc-offsets",
      description = "read 10:00-05:00 as a time with an offset, not as a period")
  boolean utcOffsets;

  /// Returns the name of a given option that has no effect on JSON, or null.
  ///
  /// @param readsTimes whether the command reads the times of JSON with [#time]
  @Nullable String onlyForCsv(boolean readsTimes) {
    var given = new LinkedHashMap<String, Boolean>();
    given.put("--separator", separator != null);
    given.put("--quotes", quotes != null);
    given.put("--short-rows", shortRows);
    given.put("--header-line", headerLine != null);
    given.put("--columns", !columns.isEmpty());
    given.put("--text", !text.isEmpty());
    given.put("--number", !numbers.isEmpty());
    given.put("--missing", !missing.isEmpty());
    given.put("--decimal", decimal != null);
    if (!readsTimes) {
      given.put("--date-order", dateOrder != null);
      given.put("--first-year", firstYear != null);
      given.put("--time-zone", zone != null);
      given.put("--utc-offsets", utcOffsets);
    }
    return given.keySet().stream().filter(given::get).findFirst().orElse(null);
  }

  /// Reads a date or a time. Returns null if it is none, or if it has two readings.
  public @Nullable Instant time(String cell) {
    var date = DateCells.of(cell, firstYear);
    if (date == null || date.hasUnclearCentury()) {
      return null;
    }
    var first = date.local(dateOrder != DateOrder.MDY);
    var second =
        date.local(dateOrder == DateOrder.DMY || (dateOrder != DateOrder.MDY && date.hasDots()));
    return first != null && first.equals(second) && (utcOffsets || !date.mayBePeriod())
        ? date.instant(first, Objects.requireNonNullElse(zone, ZoneOffset.UTC))
        : null;
  }
}

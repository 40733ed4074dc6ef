package io.concordkv.cli.rows;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that describe a file. Most files need none.
public final class RowOptions {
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
    MDY
  }

  @Option(names = "--format", paramLabel = "csv|jsonl", description = "default: by the content")
  @Nullable Format format;

  @Option(
      names = "--encoding",
      paramLabel = "NAME",
      description = "of a file without a byte order mark, such as windows-1252; default: UTF-8")
  Charset encoding = StandardCharsets.UTF_8;

  @Option(
      names = "--separator",
      paramLabel = "SIGN",
      description = "between cells: one character, or tab; default: by the header")
  @Nullable String separator;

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
      names = "--decimal",
      paramLabel = "point|comma",
      description = "the decimal mark; default: by the numbers")
  @Nullable DecimalMark decimal;

  @Option(
      names = "--date-order",
      paramLabel = "dmy|mdy",
      description = "of dates such as 01/02/2026; default: by the dates")
  @Nullable DateOrder dateOrder;

  @Option(
      names = "--time-zone",
      paramLabel = "ZONE",
      description = "of times without one, such as Europe/Paris; default: UTC")
  ZoneId zone = ZoneOffset.UTC;

  /// Reads a date or a time. Returns null if it is none, or if it has two readings.
  public @Nullable Instant time(String cell) {
    var first = DateCells.parse(cell, dateOrder != DateOrder.MDY, zone);
    var second = DateCells.parse(cell, dateOrder == DateOrder.DMY, zone);
    return first != null && first.equals(second) ? first : null;
  }
}

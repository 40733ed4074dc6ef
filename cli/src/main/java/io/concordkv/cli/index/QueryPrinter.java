package io.concordkv.cli.index;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.concordkv.cli.print.CsvOutput;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.print.TextTable;
import io.concordkv.member.print.ShownText;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.v1.IndexDeclaration;
import io.concordkv.proto.v1.ListIndexesResponse;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Prints the responses of `concord index` as lines, as a table, as CSV, or as their message.
final class QueryPrinter {
  private static final MathContext TABLE_DIGITS = new MathContext(6);

  private final ResultOutput out;
  private final @Nullable OutputFormat format;
  private @Nullable TextTable table;

  /// The header of CSV, until the first row or the end. So a refused query prints nothing.
  private List<String> header = List.of();

  /// @param format the output format, or null for CSV
  QueryPrinter(ResultOutput out, @Nullable OutputFormat format) {
    if (format == OutputFormat.FIELDS) {
      throw format.unsupported();
    }
    this.out = out;
    this.format = format;
  }

  boolean hasColumns() {
    return format == null || format == OutputFormat.TABLE;
  }

  /// JSON has the form of the gateway.
  ///
  /// @param readable prints the other formats
  void print(Message answer, Runnable readable) {
    if (format == OutputFormat.JSON) {
      try {
        out.line(
            JsonFormat.printer()
                .preservingProtoFieldNames()
                .omittingInsignificantWhitespace()
                .print(answer));
      } catch (InvalidProtocolBufferException e) {
        throw new UncheckedIOException(e);
      }
    } else if (format == OutputFormat.PROTOBUF) {
      out.bytes(answer.toByteString());
    } else {
      readable.run();
    }
  }

  void done(Message answer, String text) {
    print(answer, () -> line(text));
  }

  static String text(ByteString bytes) {
    return ByteText.decode(bytes.toByteArray());
  }

  /// The cell of a number. An integer keeps all its digits.
  static Number number(String text) {
    return text.chars().allMatch(each -> each == '-' || Character.isDigit(each))
        ? new BigDecimal(text)
        : Double.valueOf(text);
  }

  void line(String text) {
    out.foreign(ByteText.encode(text + "\n"));
  }

  void beginRows(List<String> titles) {
    if (format == null) {
      header = titles;
    } else {
      table = new TextTable(titles.stream().map(ShownText::of).toArray(String[]::new));
    }
  }

  void row(List<? extends @Nullable Object> cells) {
    if (table == null) {
      printHeader();
      new CsvOutput(out).row(cells);
    } else {
      table.row(cells.stream().map(QueryPrinter::shortened).toArray());
    }
  }

  private static String shortened(@Nullable Object cell) {
    if (cell instanceof Double number && Double.isFinite(number)) {
      var exact = BigDecimal.valueOf(number);
      var rounded =
          Math.abs(number) < 1
              ? exact.round(TABLE_DIGITS)
              : exact.setScale(TABLE_DIGITS.getPrecision(), RoundingMode.HALF_EVEN);
      return CsvOutput.number(rounded.doubleValue());
    }
    if (cell instanceof BigDecimal exact) {
      return exact
          .setScale(TABLE_DIGITS.getPrecision(), RoundingMode.HALF_EVEN)
          .stripTrailingZeros()
          .toPlainString();
    }
    return Objects.toString(cell, "");
  }

  private void printHeader() {
    if (!header.isEmpty()) {
      new CsvOutput(out).row(header);
      header = List.of();
    }
  }

  void endRows() {
    printHeader();
    if (table != null) {
      table.print(out);
    }
  }

  void indexes(ListIndexesResponse list) {
    print(
        list,
        () -> {
          beginRows(List.of("name", "prefix", "fields"));
          list.getIndexesList()
              .forEach(each -> row(List.of(each.getName(), text(each.getPrefix()), fields(each))));
          endRows();
        });
  }

  void description(ListIndexesResponse answer) {
    var index = answer.getIndexes(0);
    var status = answer.getStatus();
    var facts = new LinkedHashMap<String, Object>();
    facts.put("name", index.getName());
    facts.put("prefix", text(index.getPrefix()));
    facts.put("fields", fields(index));
    facts.put(
        "state",
        status.getReady()
            ? "ready"
            : status.getProblem().isEmpty() ? "building" : "waiting: " + status.getProblem());
    facts.put("keys", status.getTotalKeys());
    facts.put("indexed keys", status.getIndexedKeys());
    facts.put("invalid keys", status.getInvalidKeys());
    facts.put("revisions behind", status.getLagRevisions());
    facts.put("bytes", status.getSizeBytes());
    print(
        answer,
        () -> {
          if (hasColumns()) {
            beginRows(List.copyOf(facts.keySet()));
            row(List.copyOf(facts.values()));
            endRows();
          } else {
            facts.forEach((name, value) -> line(name + ": " + value));
          }
        });
  }

  private static String fields(IndexDeclaration index) {
    return index.getFieldsList().stream()
        .map(each ->
            "%s (%s)"
                .formatted(
                    each.getPath(),
                    (each.getLanguage() + " " + each.getType()).strip().toLowerCase(Locale.ROOT)))
        .collect(Collectors.joining(", "));
  }
}

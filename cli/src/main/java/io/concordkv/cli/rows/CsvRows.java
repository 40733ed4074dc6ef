package io.concordkv.cli.rows;

import de.siegmar.fastcsv.reader.CsvParseException;
import io.concordkv.cli.print.CsvOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/// Reads the rows of a CSV file. The constructor reads the whole file for the types of its columns,
/// and stops at each doubt about its quotes, header or cells.
final class CsvRows {
  /// A name such as `place.lat`, which makes an inner object.
  private static final Pattern PATH = Pattern.compile("[^. ]+(\\.\\p{L}[^. ]*){1,8}");

  private final RowFile file;
  private final RowOptions options;
  private final CsvHeader header;

  /// Whether a row of spaces, or one like the header, is data: all columns are exact.
  private final boolean ofPairs;

  /// Whether the file has the apostrophes of [CsvOutput]. In other files they belong to the text.
  private final boolean ofExport;

  private final List<CsvColumn> columns = new ArrayList<>();
  private final List<List<String>> paths = new ArrayList<>();

  /// @param exact columns that are text in any case
  CsvRows(
      RowFile file,
      RowOptions options,
      List<String> needed,
      List<String> exact,
      List<String> measurements)
      throws IOException {
    this.file = file;
    this.options = options;
    var named =
        Stream.of(needed, options.text, options.numbers)
            .flatMap(List::stream)
            .filter(each -> !each.equals("*"))
            .toList();
    header = CsvHeader.find(file, options, named);
    ofPairs = exact.containsAll(header.names());
    ofExport = header.names().getFirst().equals("key");
    var names = new ArrayList<String>();
    header
        .names()
        .forEach(
            each -> names.add(each.isEmpty() ? "column" + (names.size() + 1) : unescaped(each)));
    var seen = new HashSet<String>();
    for (var name : names) {
      if (!seen.add(name)) {
        throw RowFile.invalid(
            "line %d: two columns are called %s: rename one, or name all with --header-line=%d --columns=..."
                .formatted(header.line(), name, Math.max(1, header.line())));
      }
      columns.add(new CsvColumn(name, options, exact, measurements, header.separator()));
      boolean nested =
          PATH.matcher(name).matches()
              && names.stream().noneMatch(other -> name.startsWith(other + "."));
      paths.add(nested ? List.of(name.split("\\.", -1)) : List.of(name));
    }
    var missingHeader = new MissingHeader(header);
    visit(row -> {
      if (isData(row) && options.quotes == null && !(ofExport && header.separator() == ',')) {
        checkQuotes(row);
      }
      if (isData(row) && row.fits(columns.size())) {
        missingHeader.observe(row);
        for (int i = 0; i < columns.size(); i++) {
          columns.get(i).observe(row.number(), row.cells().get(i), row.quoted().get(i));
        }
      }
    });
    if (named.isEmpty() && options.headerLine == null && options.columns.isEmpty()) {
      missingHeader.check(columns);
    }
    CsvColumn.decide(columns);
  }

  private void checkQuotes(CsvLine row) {
    if (row.mayContainRows(header.separator(), columns.size())) {
      throw RowFile.doubt(
          row.number(),
          "a cell in quotes has several lines that look like rows. Add --quotes=false if its quotes are text, or else --quotes=true");
    }
  }

  /// A line for each column whose text has changed in [#read].
  List<String> changes() {
    return columns.stream().flatMap(each -> Stream.ofNullable(each.change())).toList();
  }

  /// The columns with their types.
  String describe() {
    return columns.stream().map(CsvColumn::describe).collect(Collectors.joining(", "));
  }

  /// Each line goes to `receiver`, is the header, or is reported.
  void read(BiConsumer<Long, Supplier<FileRow>> receiver) throws IOException {
    visit(row -> {
      if (isData(row) && !ofPairs && hasNoValue(row)) {
        file.skipEmpty(row.number());
      } else if (isData(row)) {
        receiver.accept(row.number(), () -> convert(row));
      } else if (row.width() == 0) {
        file.skipEmpty(row.number());
      } else if (row.number() != header.line()) {
        file.note(
            row.number(),
            "skipped, since it %s the header: %.100s"
                .formatted(
                    row.number() < header.line() ? "is above" : "repeats",
                    String.join(String.valueOf(header.separator()), row.names())));
      }
    });
  }

  /// Joined files repeat their header.
  private boolean isData(CsvLine row) {
    if (row.number() <= header.line()) {
      return false;
    } else if (row.width() == 0) {
      return ofPairs && !row.cells().getFirst().isEmpty();
    }
    return ofPairs || columns.size() == 1 || !row.names().equals(header.names());
  }

  private boolean hasNoValue(CsvLine row) {
    var cells = row.names();
    return cells.size() <= columns.size()
        && IntStream.range(0, cells.size())
            .allMatch(i -> cells.get(i).isEmpty() || columns.get(i).isMissingWord(cells.get(i)));
  }

  private void visit(Consumer<CsvLine> visitor) throws IOException {
    try (var lines = CsvLine.read(file, header.separator())) {
      lines.map(row -> options.shortRows ? row.padded(columns.size()) : row).forEach(visitor);
    } catch (CsvParseException e) {
      throw RowFile.invalid(
          e.getMessage()
              + (e.getCause() == null ? "" : ": " + e.getCause().getMessage())
              + ". Check its quotes: a quote inside a cell is written twice. Add --quotes=false if all quotes are text");
    }
  }

  private String unescaped(String cell) {
    return ofExport ? CsvOutput.original(cell) : cell;
  }

  private FileRow convert(CsvLine row) {
    if (!row.fits(columns.size())) {
      throw new RefusedRow(
          "the header has %d cells, but this row has %d%s"
              .formatted(
                  columns.size(),
                  row.cells().size(),
                  row.cells().size() < columns.size()
                      ? "; add --short-rows if the missing ones are the last"
                      : ""));
    }
    var value = RowFields.JSON.createObjectNode();
    var source = RowFields.JSON.createObjectNode();
    var fields = new ArrayList<@Nullable JsonNode>();
    for (int i = 0; i < columns.size(); i++) {
      var column = columns.get(i);
      var cell = unescaped(column.text(row.cells().get(i), row.quoted().get(i)));
      source.put(column.name(), cell);
      var field = value(column, cell, row);
      fields.add(field);
      if (field != null) {
        set(value, paths.get(i), field);
      }
    }
    for (int i = 0; i < columns.size(); i++) {
      columns.get(i).noteStored(row.cells().get(i), fields.get(i));
    }
    return new FileRow(value, source);
  }

  private @Nullable JsonNode value(CsvColumn column, String cell, CsvLine row) {
    try {
      return column.value(cell);
    } catch (RefusedRow e) {
      file.markUntyped(row);
      if (column.isPresumedNumeric()) {
        file.markDoubt(
            row.number(),
            "%s. With --number=%s, only such rows are rejected"
                .formatted(e.getMessage(), column.name()));
      }
      throw e;
    }
  }

  private static void set(ObjectNode object, List<String> path, JsonNode field) {
    var inner = object;
    for (var part : path.subList(0, path.size() - 1)) {
      inner = inner.withObjectProperty(part);
    }
    inner.set(path.getLast(), field);
  }
}

package io.concordkv.cli.rows;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/// Reads a CSV file twice: for the types of its columns, and then for its rows. So a file with two
/// readings or broken quotes stops before the first write.
final class CsvRows {
  /// A name such as `place.lat`, which makes an inner object.
  private static final Pattern PATH = Pattern.compile("[^. ]+(\\.\\p{L}[^. ]*){1,8}");

  private final RowFile file;
  private final CsvHeader header;

  /// Whether all columns are exact. A row of spaces, or one like the header, is then data.
  private final boolean ofExport;

  private final List<CsvColumn> columns = new ArrayList<>();
  private final List<List<String>> paths = new ArrayList<>();

  /// @param exact columns that are text in any case
  CsvRows(RowFile file, RowOptions options, List<String> needed, List<String> exact)
      throws IOException {
    this.file = file;
    header =
        CsvHeader.find(
            file,
            options,
            Stream.concat(needed.stream(), options.text.stream().filter(each -> !each.equals("*")))
                .toList());
    ofExport = header.names().equals(exact);
    var seen = new HashSet<String>();
    for (var given : header.names()) {
      var name = given.isEmpty() ? "column" + (columns.size() + 1) : given;
      if (!seen.add(name)) {
        throw RowFile.invalid(
            "line " + header.line() + ": two columns are called " + name + ": rename one");
      }
      columns.add(
          new CsvColumn(
              name,
              options,
              Stream.concat(options.text.stream(), exact.stream())
                  .anyMatch(each -> each.equals("*") || RowFields.same(each, name))));
      boolean nested =
          PATH.matcher(name).matches()
              && header.names().stream().noneMatch(other -> name.startsWith(other + "."));
      paths.add(nested ? List.of(name.split("\\.", -1)) : List.of(name));
    }
    visit(row -> {
      if (fits(row)) {
        for (int i = 0; i < columns.size(); i++) {
          columns.get(i).observe(row.getStartingLineNumber(), row.getField(i));
        }
      }
    });
    columns.forEach(each -> each.decide(columns, header.separator()));
  }

  /// The columns with their types.
  String describe() {
    return columns.stream().map(CsvColumn::toString).collect(Collectors.joining(", "));
  }

  void read(BiConsumer<Long, Supplier<JsonNode>> receiver) throws IOException {
    visit(row -> receiver.accept(row.getStartingLineNumber(), () -> object(row)));
  }

  /// Leaves out empty rows, and the repeated headers of joined files.
  private void visit(Consumer<CsvRecord> visitor) throws IOException {
    try (var reader = CsvHeader.open(file, header.separator())) {
      for (var row : reader) {
        var cells = CsvHeader.names(row);
        if (row.getStartingLineNumber() > header.line()
            && (ofExport
                ? !row.getField(0).isEmpty() || !cells.isEmpty()
                : !cells.isEmpty() && !cells.equals(header.names()))) {
          visitor.accept(row);
        }
      }
    } catch (CsvParseException e) {
      throw RowFile.invalid(
          e.getMessage()
              + (e.getCause() == null ? "" : ": " + e.getCause().getMessage())
              + ". Check its quotes: a quote inside a cell is written twice");
    }
  }

  private boolean fits(CsvRecord row) {
    return row.getFieldCount() == columns.size()
        || (row.getFieldCount() > columns.size() && CsvHeader.names(row).size() <= columns.size());
  }

  private JsonNode object(CsvRecord row) {
    if (!fits(row)) {
      throw new RefusedRow(
          "the header has " + columns.size() + " cells, but this row has " + row.getFieldCount());
    }
    var object = RowFields.JSON.createObjectNode();
    for (int i = 0; i < columns.size(); i++) {
      var value = columns.get(i).value(row.getField(i));
      if (value != null) {
        var path = paths.get(i);
        ObjectNode inner = object;
        for (var part : path.subList(0, path.size() - 1)) {
          inner = inner.withObjectProperty(part);
        }
        inner.set(path.getLast(), value);
      }
    }
    return object;
  }
}

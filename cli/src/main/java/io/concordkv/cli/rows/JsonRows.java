package io.concordkv.cli.rows;

import java.io.IOException;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.databind.JsonNode;

/// Reads JSON Lines, an array of objects, objects that take several lines, GeoJSON, and dumps.
final class JsonRows {
  private static final String FEATURES = "features";

  /// Where the rows of a document are.
  enum Layout {
    ROWS,
    COLLECTION,
    DUMP
  }

  private JsonRows() {}

  /// @param start the start of the file
  static Layout layout(RowFile file, String start) throws IOException {
    if (RangeDump.isDump(start, () -> RowFields.JSON.createParser(file.open()))) {
      return Layout.DUMP;
    }
    return start.startsWith("{") && isCollection(file) ? Layout.COLLECTION : Layout.ROWS;
  }

  /// A wrong line is a refused row.
  static void readLines(RowFile file, BiConsumer<Long, Supplier<FileRow>> receiver)
      throws IOException {
    try (var reader = file.open()) {
      long number = 0;
      for (var line = reader.readLine(); line != null; line = reader.readLine()) {
        number++;
        var text = RowFields.trimmed(line);
        if (text.isEmpty()) {
          file.skipEmpty(number);
        } else if (file.detectsFormat() && RangeDump.isDump(text, () -> parser(text))) {
          readDumpLine(file, number, text, receiver);
        } else {
          receiver.accept(
              number,
              () -> parse(text.endsWith(",") ? text.substring(0, text.length() - 1) : text));
        }
      }
    }
  }

  private static JsonParser parser(String text) {
    return RowFields.JSON.createParser(text);
  }

  private static void readDumpLine(
      RowFile file, long number, String text, BiConsumer<Long, Supplier<FileRow>> receiver) {
    try (var parser = parser(text)) {
      // A damaged line is rejected as a whole.
      var _ = LiteralJson.parse(text);
      readValues(file, parser, Layout.DUMP, (_, row) -> receiver.accept(number, row));
    } catch (JacksonException e) {
      file.refuse(number, reason(e));
    }
  }

  private static FileRow parse(String line) {
    try {
      return row(LiteralJson.parse(line));
    } catch (JacksonException e) {
      throw new RefusedRow(reason(e));
    }
  }

  /// The parser's message about a limit ends with the name of one of its methods.
  private static String reason(JacksonException failure) {
    return failure instanceof StreamConstraintsException
        ? "JSON beyond a limit: " + failure.getOriginalMessage().replaceAll(", from `.*`", "")
        : "invalid JSON: " + failure.getOriginalMessage();
  }

  /// Whether the file is one FeatureCollection of GeoJSON, or a damaged one.
  private static boolean isCollection(RowFile file) throws IOException {
    boolean collection = false;
    try (var parser = RowFields.JSON.createParser(file.open())) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        return false;
      }
      for (var name = parser.nextName(); name != null; name = parser.nextName()) {
        parser.nextToken();
        collection |= name.equals("type") && "FeatureCollection".equals(parser.getString());
        parser.skipChildren();
      }
      return collection && parser.nextToken() == null;
    } catch (JacksonException _) {
      return collection;
    }
  }

  /// A syntax error stops before the first row, since the begin of the next object is unknown.
  static void readDocument(
      RowFile file, Layout layout, BiConsumer<Long, Supplier<FileRow>> receiver)
      throws IOException {
    try (var check = RowFields.JSON.createParser(file.open());
        var parser = RowFields.JSON.createParser(file.open())) {
      while (check.nextToken() != null) {
        check.finishToken();
      }
      readValues(file, parser, layout, receiver);
    } catch (JacksonException e) {
      throw RowFile.invalid(
          (e.getLocation() == null ? "" : "line " + e.getLocation().getLineNr() + ": ")
              + reason(e));
    }
  }

  private static void readValues(
      RowFile file,
      JsonParser parser,
      Layout layout,
      BiConsumer<Long, Supplier<FileRow>> receiver) {
    for (var token = parser.nextToken(); token != null; token = parser.nextToken()) {
      if (layout == Layout.COLLECTION) {
        readFeatures(file, parser, receiver);
      } else if (layout == Layout.DUMP && token == JsonToken.START_OBJECT) {
        RangeDump.read(file, parser, (line, value) -> receiver.accept(line, () -> row(value)));
      } else if (token != JsonToken.START_ARRAY && token != JsonToken.END_ARRAY) {
        readRow(parser, receiver);
      }
    }
  }

  private static void readFeatures(
      RowFile file, JsonParser parser, BiConsumer<Long, Supplier<FileRow>> receiver) {
    for (var name = parser.nextName(); name != null; name = parser.nextName()) {
      if (parser.nextToken() == JsonToken.START_ARRAY && name.equals(FEATURES)) {
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          readRow(parser, receiver);
        }
      } else if (name.equals(FEATURES)) {
        throw RowFile.invalid(
            "line " + line(parser) + ": the features of a collection must be an array");
      } else if (!name.equals("type")) {
        file.note(
            line(parser),
            "skipped, since it is not a feature: %s %.100s"
                .formatted(name, LiteralJson.read(parser)));
      }
    }
  }

  private static void readRow(JsonParser parser, BiConsumer<Long, Supplier<FileRow>> receiver) {
    long line = line(parser);
    var value = LiteralJson.read(parser);
    receiver.accept(line, () -> row(value));
  }

  static long line(JsonParser parser) {
    return parser.currentTokenLocation().getLineNr();
  }

  private static FileRow row(JsonNode value) {
    if (!value.isObject()) {
      throw new RefusedRow("a row must be a JSON object");
    }
    return new FileRow(value, value);
  }
}

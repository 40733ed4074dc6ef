package io.concordkv.cli.rows;

import java.io.IOException;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;

/// Reads JSON Lines, and also one array of objects or objects that take several lines.
final class JsonRows {
  private JsonRows() {}

  /// A wrong line is a refused row.
  static void readLines(RowFile file, BiConsumer<Long, Supplier<JsonNode>> receiver)
      throws IOException {
    try (var reader = file.open()) {
      long number = 0;
      for (var line = reader.readLine(); line != null; line = reader.readLine()) {
        number++;
        var text = RowFields.trimmed(line);
        if (!text.isEmpty()) {
          receiver.accept(
              number,
              () -> parse(text.endsWith(",") ? text.substring(0, text.length() - 1) : text));
        }
      }
    }
  }

  private static JsonNode parse(String line) {
    try {
      return object(RowFields.JSON.readTree(line));
    } catch (JacksonException e) {
      throw new RefusedRow("no JSON: " + e.getOriginalMessage());
    }
  }

  /// A syntax error ends the reading, since the begin of the next object is unknown.
  static void readDocument(RowFile file, BiConsumer<Long, Supplier<JsonNode>> receiver)
      throws IOException {
    var json = RowFields.JSON.reader().without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    try (var parser = json.createParser(file.open())) {
      for (var token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token != JsonToken.START_ARRAY && token != JsonToken.END_ARRAY) {
          long line = parser.currentTokenLocation().getLineNr();
          JsonNode row = json.readTree(parser);
          receiver.accept(line, () -> object(row));
        }
      }
    } catch (JacksonException e) {
      throw RowFile.invalid(
          (e.getLocation() == null ? "" : "line " + e.getLocation().getLineNr() + ": ")
              + "no JSON: "
              + e.getOriginalMessage());
    }
  }

  private static JsonNode object(JsonNode row) {
    if (!row.isObject()) {
      throw new RefusedRow("a row must be a JSON object");
    }
    return row;
  }
}

package io.concordkv.cli.rows;

import java.io.IOException;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.JsonNode;

/// Reads the JSON of a range response, whose rows are in `kvs`. `etcdctl get -w json`, the HTTP API
/// and the console's export have this format.
final class RangeDump {
  private static final String KVS = "kvs";
  private static final Set<String> FIELDS = Set.of("header", KVS, "more", "count");
  private static final Pattern START =
      Pattern.compile("(\\[\\s*)?\\{\\s*\"(" + String.join("|", FIELDS) + ")\"");

  private RangeDump() {}

  interface Source {
    JsonParser open() throws IOException;
  }

  /// Whether a text starts with a response, or with a damaged one. It may be inside an array.
  ///
  /// @param start the start of the text
  static boolean isDump(String start, Source text) throws IOException {
    if (!START.matcher(start).lookingAt()) {
      return false;
    }
    boolean dump = false;
    try (var parser = text.open()) {
      if (parser.nextToken() == JsonToken.START_ARRAY) {
        parser.nextToken();
      }
      for (var name = parser.nextName(); name != null; name = parser.nextName()) {
        var token = parser.nextToken();
        if (!FIELDS.contains(name)) {
          return false;
        } else if (name.equals("header")) {
          // The response for an empty range has only its header.
          dump |= LiteralJson.read(parser).has("cluster_id");
        } else {
          dump |= name.equals(KVS) && token == JsonToken.START_ARRAY;
          parser.skipChildren();
        }
      }
      return dump;
    } catch (JacksonException _) {
      return dump;
    }
  }

  /// Reads the object at the current token. Its fields outside a response form one more row.
  ///
  /// @param receiver gets each row with its line in the text of the parser
  static void read(RowFile file, JsonParser parser, BiConsumer<Long, JsonNode> receiver) {
    long line = JsonRows.line(parser);
    var others = RowFields.JSON.createObjectNode();
    for (var name = parser.nextName(); name != null; name = parser.nextName()) {
      if (parser.nextToken() == JsonToken.START_ARRAY && name.equals(KVS)) {
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          file.readingDump(true);
          receiver.accept(JsonRows.line(parser), LiteralJson.read(parser));
        }
        file.readingDump(false);
      } else {
        others.set(name, LiteralJson.read(parser));
      }
    }
    if (!FIELDS.containsAll(others.propertyNames()) || others.hasNonNull(KVS)) {
      receiver.accept(line, others);
    } else if (others.path("more").booleanValue(false)) {
      file.markPartial();
    }
  }
}

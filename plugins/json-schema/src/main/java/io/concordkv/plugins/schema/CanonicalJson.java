package io.concordkv.plugins.schema;

import java.util.Map;
import tools.jackson.databind.JsonNode;

/// A text for each JSON value. Two texts are equal exactly if JSON Schema calls their values equal:
/// the order of names and the notation of numbers do not count.
final class CanonicalJson {
  private CanonicalJson() {}

  /// Throws if the thread is interrupted.
  static String of(JsonNode value) {
    var text = new StringBuilder();
    append(value, text);
    return text.toString();
  }

  private static void append(JsonNode value, StringBuilder text) {
    BoundedEvaluation.stopIfInterrupted();
    if (value.isArray()) {
      text.append('[');
      value.forEach(item -> append(item, text));
      text.append(']');
    } else if (value.isObject()) {
      text.append('{');
      for (var each : value.properties().stream().sorted(Map.Entry.comparingByKey()).toList()) {
        append(each.getKey(), text);
        append(each.getValue(), text);
      }
      text.append('}');
    } else if (value.isString()) {
      append(value.asString(), text);
    } else {
      text.append(value.isNumber() ? value.decimalValue().stripTrailingZeros() : value).append(',');
    }
  }

  private static void append(String string, StringBuilder text) {
    text.append('"').append(string.length()).append(':').append(string);
  }
}

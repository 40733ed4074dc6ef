package io.concordkv.edge.audit;

import com.google.protobuf.ByteString;
import io.concordkv.base.json.JsonQuoting;
import java.util.Base64;

/// A JSON object on one line, without its closing brace.
final class AuditJson {
  /// Longer texts and keys are cut off.
  static final int MAX_TEXT = 1024;

  private static final JsonQuoting QUOTING = new JsonQuoting(AuditJson::isInvisible);

  private final StringBuilder text = new StringBuilder(256);

  /// Whether a terminal or an editor may hide a character, or take it as the end of a line.
  private static boolean isInvisible(int character) {
    return switch (Character.getType(character)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.SURROGATE,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          true;
      default -> false;
    };
  }

  static String quote(String value) {
    return QUOTING.append(new StringBuilder(), value).toString();
  }

  AuditJson text(String name, String value) {
    return raw(
        name, quote(value.length() > MAX_TEXT ? value.substring(0, MAX_TEXT) + "..." : value));
  }

  AuditJson number(String name, long value) {
    return raw(name, Long.toString(value));
  }

  /// @param name a constant that needs no escapes
  AuditJson raw(String name, String json) {
    text.append(text.isEmpty() ? "\"" : ",\"").append(name).append("\":").append(json);
    return this;
  }

  /// A key as text, or as an object with its bytes in base64 if it is no valid UTF-8. Of a long key
  /// only the beginning is given, with the length of the key.
  static String key(ByteString key) {
    boolean whole = key.size() <= MAX_TEXT;
    if (whole && key.isValidUtf8()) {
      return quote(key.toStringUtf8());
    }
    var start = whole ? key : key.substring(0, MAX_TEXT);
    var base64 = Base64.getEncoder().encodeToString(start.toByteArray());
    return "{\"base64\":\"" + base64 + "\",\"length\":" + key.size() + "}";
  }

  @Override
  public String toString() {
    return text.toString();
  }
}

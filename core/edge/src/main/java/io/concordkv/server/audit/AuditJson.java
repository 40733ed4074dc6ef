package io.concordkv.server.audit;

import com.google.protobuf.ByteString;
import java.io.StringWriter;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.SerializableString;
import tools.jackson.core.io.CharacterEscapes;
import tools.jackson.core.io.SerializedString;
import tools.jackson.core.json.JsonFactory;

/// A JSON object on one line, without its closing brace.
final class AuditJson {
  /// Longer texts and keys are cut off.
  static final int MAX_TEXT = 1024;

  private final StringBuilder text = new StringBuilder(256);

  /// Escapes all characters that a terminal or an editor may hide or take as the end of a line.
  private static final class InvisibleCharacters extends CharacterEscapes {
    static final JsonFactory JSON =
        JsonFactory.builder().characterEscapes(new InvisibleCharacters()).build();

    private final int[] ascii = standardAsciiEscapesForJSON();

    InvisibleCharacters() {
      Arrays.fill(ascii, 0, ' ', ESCAPE_CUSTOM);
      ascii[0x7F] = ESCAPE_CUSTOM;
    }

    @Override
    public int[] getEscapeCodesForAscii() {
      return ascii;
    }

    @Override
    public @Nullable SerializableString getEscapeSequence(int c) {
      return switch (Character.getType(c)) {
        case Character.CONTROL,
            Character.FORMAT,
            Character.SURROGATE,
            Character.LINE_SEPARATOR,
            Character.PARAGRAPH_SEPARATOR ->
            new SerializedString("\\u%04x".formatted(c));
        default -> null;
      };
    }
  }

  private static String json(Consumer<JsonGenerator> value) {
    var out = new StringWriter();
    try (var json = InvisibleCharacters.JSON.createGenerator(ObjectWriteContext.empty(), out)) {
      value.accept(json);
    }
    return out.toString();
  }

  static String quote(String value) {
    return json(json -> json.writeString(value));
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
    return json(json ->
        json.writeStartObject()
            .writeBinaryProperty("base64", start.toByteArray())
            .writeNumberProperty("length", key.size())
            .writeEndObject());
  }

  @Override
  public String toString() {
    return text.toString();
  }
}

package io.concordkv.cli.dump;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.google.protobuf.util.JsonFormat;
import io.concordkv.base.Bytes;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.member.print.JsonText;
import java.util.Collection;
import java.util.List;

/// One line of output: readable `name=value` words or a JSON object.
///
/// JSON has numbers as numbers, ids (unsigned 64-bit) as decimal strings like the JSON mapping of
/// protobuf, and bytes in base64. Readable lines have ids in hex and bytes as quoted text.
final class OutputRow {
  private static final JsonFormat.Printer JSON =
      JsonFormat.printer().omittingInsignificantWhitespace();
  private static final TextFormat.Printer TEXT =
      TextFormat.printer().emittingSingleLine(true).escapingNonAscii(true);

  private final boolean json;
  private final JsonText object = new JsonText();
  private final StringBuilder words = new StringBuilder();

  private OutputRow(boolean json) {
    this.json = json;
    if (json) {
      object.open('{');
    }
  }

  static OutputRow json() {
    return new OutputRow(true);
  }

  static OutputRow text() {
    return new OutputRow(false);
  }

  /// Sets the kind of the line, which is a word without a name in readable lines.
  OutputRow kind(String kind) {
    return json ? text("kind", kind) : word(kind);
  }

  OutputRow number(String name, long value) {
    return field(name, Long.toString(value), Long.toString(value));
  }

  /// Adds an unknown number.
  OutputRow unknown(String name) {
    return field(name, "null", "?");
  }

  OutputRow flag(String name, boolean value) {
    return field(name, Boolean.toString(value), Boolean.toString(value));
  }

  OutputRow id(String name, long value) {
    return field(name, "\"" + Long.toUnsignedString(value) + "\"", Long.toHexString(value));
  }

  OutputRow ids(String name, Collection<Long> values) {
    return field(
        name,
        "["
            + String.join(
                ",", values.stream().map(id -> "\"" + Long.toUnsignedString(id) + "\"").toList())
            + "]",
        String.join(",", values.stream().map(Long::toHexString).toList()));
  }

  OutputRow text(String name, String value) {
    return field(name, new JsonText().string(value).toString(), value);
  }

  OutputRow texts(String name, List<String> values) {
    var array = new JsonText().open('[');
    values.forEach(array::string);
    return field(name, array.close(']').toString(), String.join(",", values));
  }

  OutputRow bytes(String name, Bytes value) {
    return bytes(name, ByteStrings.of(value));
  }

  private OutputRow bytes(String name, ByteString value) {
    return field(
        name, new JsonText().base64(value).toString(), "\"" + TextFormat.escapeBytes(value) + "\"");
  }

  OutputRow message(String name, Message message) {
    return json ? field(name, jsonOf(message), "") : word(name).word(textOf(message));
  }

  static String jsonOf(Message message) {
    try {
      return JSON.print(message);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException(e);
    }
  }

  static String textOf(Message message) {
    return TEXT.printToString(message);
  }

  private OutputRow field(String name, String jsonValue, String textValue) {
    if (json) {
      object.name(name).raw(jsonValue);
      return this;
    }
    return word(name + "=" + textValue);
  }

  private OutputRow word(String word) {
    if (!words.isEmpty() && !word.isEmpty()) {
      words.append(' ');
    }
    words.append(word);
    return this;
  }

  @Override
  public String toString() {
    return json ? object.close('}').toString() : words.toString();
  }
}

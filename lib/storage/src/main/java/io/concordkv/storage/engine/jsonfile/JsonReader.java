package io.concordkv.storage.engine.jsonfile;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.Crc32c;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.json.JsonFactory;

/// Reads the output of [JsonWriter], also after manual edits. Invalid text is a [CorruptionError]
/// with the line and the offset.
final class JsonReader {
  /// Only the size of the file limits a value.
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CHARSET_DETECTION)
          .streamReadConstraints(
              StreamReadConstraints.builder().maxStringLength(Integer.MAX_VALUE).build())
          .build();

  private final String file;
  private final byte[] text;
  private final JsonParser json;

  /// The mark in the file, once it is read.
  private long mark;

  JsonReader(String file, Bytes content) {
    this.file = file;
    text = content.toArray();
    json = JSON.createParser(ObjectReadContext.empty(), text);
  }

  long mark() {
    return mark;
  }

  /// Reads all pairs. Call it once.
  SortedMap<Bytes, Bytes> read() {
    try (json) {
      header();
      var pairs = new TreeMap<Bytes, Bytes>();
      name("pairs");
      expect(JsonToken.START_ARRAY);
      while (json.nextToken() == JsonToken.START_OBJECT) {
        var key = bytes("key");
        if (pairs.put(key, bytes("value")) != null) {
          throw damaged("the key " + key + " is there twice");
        }
        expect(JsonToken.END_OBJECT);
      }
      if (json.currentToken() != JsonToken.END_ARRAY) {
        throw damaged("expected '{' or ']'");
      }
      expect(JsonToken.END_OBJECT);
      if (json.nextToken() != null) {
        throw damaged("something follows the end");
      }
      return pairs;
    } catch (JacksonException e) {
      throw damaged(e.getLocation(), e.getOriginalMessage());
    }
  }

  private void header() {
    expect(JsonToken.START_OBJECT);
    name("format");
    if (!string().equals(JsonWriter.FORMAT)) {
      throw damaged("the format is not \"" + JsonWriter.FORMAT + "\"");
    }
    if (name("mark", "crc32c").equals("crc32c")) {
      checksum();
      name("mark");
    }
    if (json.nextToken() != JsonToken.VALUE_NUMBER_INT || json.getLongValue() < 0) {
      throw damaged("expected a number from 0 to " + Long.MAX_VALUE);
    }
    mark = json.getLongValue();
  }

  /// Checks the checksum, which covers all text after its line.
  private void checksum() {
    var sum = string();
    int line = (int) json.currentLocation().getByteOffset();
    while (line < text.length && text[line] != '\n') {
      line++;
    }
    int from = Math.min(text.length, line + 1);
    var actual = HexFormat.of().toHexDigits(Crc32c.of(text, from, text.length - from));
    if (!sum.equals(actual)) {
      throw damaged(
          "the checksum of the following text is %s, not %s (after a manual edit, remove this line)"
              .formatted(actual, sum));
    }
  }

  /// The value of the field `name`, or of the same field with the suffix 64.
  private Bytes bytes(String name) {
    boolean plain = name(name, name + "64").equals(name);
    var value = string();
    try {
      return plain
          ? Bytes.copyOf(StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(value)))
          : Bytes.wrap(Base64.getDecoder().decode(value));
    } catch (CharacterCodingException _) {
      throw damaged("half of a character");
    } catch (IllegalArgumentException _) {
      throw damaged("this is no Base64");
    }
  }

  private void name(String expected) {
    var _ = name(expected, expected);
  }

  /// Reads and returns one of two names.
  private String name(String expected, String other) {
    var found = json.nextName();
    if (found == null || !(found.equals(expected) || found.equals(other))) {
      throw damaged("expected \"%s\", found \"%s\"".formatted(expected, json.getString()));
    }
    return found;
  }

  private String string() {
    if (json.nextToken() != JsonToken.VALUE_STRING) {
      throw damaged("expected a string");
    }
    return json.getString();
  }

  private void expect(JsonToken wanted) {
    if (json.nextToken() != wanted) {
      throw damaged("expected '" + wanted.asString() + "'");
    }
  }

  private CorruptionError damaged(String why) {
    return damaged(json.currentTokenLocation(), why);
  }

  private CorruptionError damaged(@Nullable TokenStreamLocation location, String why) {
    var place = location == null ? json.currentLocation() : location;
    return new CorruptionError(
        file, Math.max(0, place.getByteOffset()), "line " + place.getLineNr() + ": " + why);
  }
}

package io.concordkv.edge.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.exc.UnexpectedEndOfInputException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.JsonRecyclerPools;

/// The tokens of a body in UTF-8, from Jackson's streaming parser, with their positions. Methods
/// throw [JacksonException] for invalid JSON, which [#translate] converts.
final class JsonTokens {
  /// Limit of the characters of a number, for the time of its conversion.
  static final int MAX_NUMBER_LENGTH = 1_000;

  /// Limit of nested objects and arrays, also in ignored fields.
  private static final int MAX_DEPTH = 10_000;

  private static final int MAX_NAME_BYTES = 64 << 10;

  private static final JsonFactory JSON =
      JsonFactory.builder()
          .disable(TokenStreamFactory.Feature.CHARSET_DETECTION)
          .recyclerPool(JsonRecyclerPools.nonRecyclingPool())
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxNumberLength(MAX_NUMBER_LENGTH)
                  .maxNameLength(MAX_NAME_BYTES)
                  // The body has a limit.
                  .maxStringLength(Integer.MAX_VALUE)
                  .build())
          .build();

  private final byte[] body;
  private final JsonParser parser;

  /// The offset of the current top-level value. Positions count from here, as in etcd.
  private int origin;

  JsonTokens(byte[] body) {
    this.body = body;
    // A shared factory would cache the field names of all callers, outside the memory budget.
    parser = JSON.copy().createParser(ObjectReadContext.empty(), body);
  }

  /// Moves to the next top-level value. Returns false at the end of the body.
  boolean nextRoot() {
    origin = restOffset();
    return parser.nextToken() != null;
  }

  /// Returns the offset of the text after the last top-level value, or the length of the body.
  int restOffset() {
    int at = (int) parser.currentLocation().getByteOffset();
    while (at < body.length && " \t\r\n".indexOf(body[at]) >= 0) {
      at++;
    }
    return at;
  }

  boolean hasRest() {
    return !parser.isClosed() && restOffset() < body.length;
  }

  /// Moves to the next token inside an object or array.
  JsonToken next() {
    return parser.nextToken();
  }

  JsonToken current() {
    return parser.currentToken();
  }

  /// Moves from a field name to the last token of its value.
  void skipValue() {
    parser.nextToken();
    parser.skipChildren();
  }

  /// The offset of the current token.
  int offset() {
    return (int) parser.currentTokenLocation().getByteOffset();
  }

  /// Whether the current token is a string or a field name.
  boolean isString() {
    return current() == JsonToken.VALUE_STRING || current() == JsonToken.PROPERTY_NAME;
  }

  /// The text of the current token. A string has no quotation marks and no escapes.
  String text() {
    var plain = plainString();
    return plain == null ? parser.getString() : plain.toStringUtf8();
  }

  /// The current token, as an error quotes it.
  String quoted() {
    return isString() ? "\"" + text() + "\"" : text();
  }

  /// Returns the current string, or null if it is no valid Unicode.
  @Nullable String unicodeText() {
    var plain = plainString();
    if (plain != null) {
      return plain.isValidUtf8() ? plain.toStringUtf8() : null;
    }
    var text = parser.getString();
    return text.codePoints().anyMatch(each -> Character.getType(each) == Character.SURROGATE)
        ? null
        : text;
  }

  /// Returns the current string as a view of the body, or null if it has escapes or is no string.
  /// The parser's own copy would need three times the memory.
  @Nullable ByteString plainString() {
    if (!isString()) {
      return null;
    }
    int from = offset() + 1;
    for (int at = from; at < body.length && body[at] != '\\'; at++) {
      if (body[at] == '"') {
        return UnsafeByteOperations.unsafeWrap(body, from, at - from);
      }
    }
    return null;
  }

  /// Returns the line and column of `offset`, such as `(line 1:8)`.
  String position(int offset) {
    int line = 1;
    int column = 1;
    for (int i = origin; i < offset; i++) {
      if (body[i] == '\n') {
        line++;
        column = 1;
      } else if (!continuesCharacter(i)) {
        column++;
      }
    }
    return "(line " + line + ":" + column + ")";
  }

  private boolean continuesCharacter(int offset) {
    return (body[offset] & 0xc0) == 0x80;
  }

  /// Converts an error of the parser, whose own text advises changes to its Java settings. The most
  /// frequent errors get the texts of etcd.
  JsonException translate(JacksonException error) {
    if (error instanceof StreamConstraintsException) {
      return new JsonException(
          "JSON may have at most %d levels, %d bytes in a field name and %d digits in a number"
              .formatted(MAX_DEPTH, MAX_NAME_BYTES, MAX_NUMBER_LENGTH));
    }
    int at = error instanceof UnexpectedEndOfInputException ? body.length : invalidOffset(error);
    if (at >= body.length) {
      return new JsonException("unexpected EOF");
    }
    int code = body[at] & 0xff;
    return new JsonException(
        "invalid character '%s' %s"
            .formatted(
                code < ' ' || code > '~' ? "\\x%02x".formatted(code) : Character.toString(code),
                error.getOriginalMessage().contains("to start property name")
                    ? "looking for beginning of object key string"
                    : position(at)));
  }

  /// Returns the offset of the first wrong character. The parser reports the start of an unknown
  /// word, and the last byte of a character.
  private int invalidOffset(JacksonException error) {
    var location = error.getLocation() == null ? parser.currentLocation() : error.getLocation();
    int at = Math.clamp(location.getByteOffset(), 0, body.length);
    if (error.getOriginalMessage().startsWith("Unrecognized token")) {
      for (var literal : List.of("true", "false", "null")) {
        var word = literal.getBytes(StandardCharsets.US_ASCII);
        int common = Arrays.mismatch(body, at, body.length, word, 0, word.length);
        if (common > 0) {
          return at + common;
        }
      }
    }
    while (at > 0 && at < body.length && continuesCharacter(at) && body[at - 1] < 0) {
      at--;
    }
    return at;
  }
}

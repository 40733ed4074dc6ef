package io.concordkv.server.gateway;

import java.nio.charset.StandardCharsets;
import java.util.BitSet;

/// Finds the end of JSON values, and thereby checks their syntax. Errors have the texts of Go's
/// decoder.
final class JsonScanner {
  private static final int MAX_DEPTH = 10_000;
  private static final String STRING_START = "looking for beginning of object key string";
  private static final String VALUE_START = "looking for beginning of value";

  private final byte[] text;
  private int at;

  /// The open objects and arrays, from the outermost; a set bit is an object.
  private final BitSet objects = new BitSet();

  private int depth;

  JsonScanner(byte[] text, int start) {
    this.text = text;
    this.at = start;
  }

  /// Returns the start of the next value, or -1 at the end of the text.
  int start() {
    at = skipSpace(text, at);
    return at < text.length ? at : -1;
  }

  /// Reads a value and returns its end.
  int end() throws JsonException {
    do {
      value();
      while (depth > 0 && closed()) {
        depth--;
      }
    } while (depth > 0);
    return at;
  }

  /// Reads a value up to its first inner value, if it has one.
  private void value() throws JsonException {
    while (true) {
      byte first = token();
      if (first != '{' && first != '[') {
        scalar(first);
        return;
      }
      open(first == '{');
      if (token() == (first == '{' ? '}' : ']')) {
        at++;
        depth--;
        return;
      }
      if (first == '{') {
        key();
      }
    }
  }

  private void open(boolean object) throws JsonException {
    if (depth == MAX_DEPTH) {
      throw new JsonException("exceeded max depth");
    }
    at++;
    objects.set(depth, object);
    depth++;
  }

  /// Reads what follows a value inside an object or array. Returns false if that is another value.
  private boolean closed() throws JsonException {
    byte next = token();
    boolean object = objects.get(depth - 1);
    if (next == ',') {
      at++;
      if (object) {
        key();
      }
      return false;
    }
    if (next != (object ? '}' : ']')) {
      throw invalid(object ? "after object key:value pair" : "after array element");
    }
    at++;
    return true;
  }

  private void key() throws JsonException {
    if (token() != '"') {
      throw invalid(STRING_START);
    }
    string();
    if (token() != ':') {
      throw invalid("after object key");
    }
    at++;
  }

  private void scalar(byte first) throws JsonException {
    switch (first) {
      case '"' -> string();
      case 't' -> literal("true");
      case 'f' -> literal("false");
      case 'n' -> literal("null");
      default -> {
        if (first != '-' && !isDigit(first)) {
          throw invalid(VALUE_START);
        }
        number();
      }
    }
  }

  private void literal(String word) throws JsonException {
    for (int i = 0; i < word.length(); i++) {
      if (current() != word.charAt(i)) {
        throw invalid("in literal " + word + " (expecting " + quoted(word.charAt(i)) + ")");
      }
      at++;
    }
  }

  private void number() throws JsonException {
    if (current() == '-') {
      at++;
    }
    if (current() == '0') {
      at++;
    } else {
      digits("in numeric literal");
    }
    if (at < text.length && text[at] == '.') {
      at++;
      digits("after decimal point in numeric literal");
    }
    if (at < text.length && (text[at] == 'e' || text[at] == 'E')) {
      at++;
      if (current() == '+' || current() == '-') {
        at++;
      }
      digits("in exponent of numeric literal");
    }
  }

  private void digits(String where) throws JsonException {
    if (!isDigit(current())) {
      throw invalid(where);
    }
    while (at < text.length && isDigit(text[at])) {
      at++;
    }
  }

  private void string() throws JsonException {
    at++;
    while (current() != '"') {
      if (text[at] == '\\') {
        at++;
        escape();
      } else if (text[at] >= 0 && text[at] < ' ') {
        throw invalid("in string literal");
      } else {
        at++;
      }
    }
    at++;
  }

  private void escape() throws JsonException {
    if (current() == 'u') {
      for (int i = 0; i < 4; i++) {
        at++;
        if (Character.digit(current(), 16) < 0) {
          throw invalid("in \\u hexadecimal character escape");
        }
      }
    } else if ("bfnrt\\/\"".indexOf(text[at]) < 0) {
      throw invalid("in string escape code");
    }
    at++;
  }

  /// The next byte that is no space.
  private byte token() throws JsonException {
    at = skipSpace(text, at);
    return current();
  }

  private byte current() throws JsonException {
    if (at >= text.length) {
      throw new JsonException("unexpected EOF");
    }
    return text[at];
  }

  static int skipSpace(byte[] text, int from) {
    int at = from;
    while (at < text.length
        && (text[at] == ' ' || text[at] == '\n' || text[at] == '\r' || text[at] == '\t')) {
      at++;
    }
    return at;
  }

  private static boolean isDigit(byte character) {
    return character >= '0' && character <= '9';
  }

  private JsonException invalid(String where) {
    return new JsonException("invalid character " + quoted((char) (text[at] & 0xff)) + " " + where);
  }

  /// A character in the notation of Go.
  private static String quoted(char character) {
    return "'"
        + switch (character) {
          case '\'' -> "\\'";
          case '\\' -> "\\\\";
          case '\n' -> "\\n";
          case '\r' -> "\\r";
          case '\t' -> "\\t";
          case '\b' -> "\\b";
          case '\f' -> "\\f";
          default ->
              character < ' ' || character == 0x7f
                  ? "\\x%02x".formatted((int) character)
                  : String.valueOf(character);
        }
        + "'";
  }

  /// The text of a string, between its quotation marks.
  static String unescaped(byte[] text, int start, int end) {
    var raw = new String(text, start, end - start, StandardCharsets.UTF_8);
    if (raw.indexOf('\\') < 0) {
      return raw;
    }
    var plain = new StringBuilder(raw.length());
    int from = 0;
    for (int escape = raw.indexOf('\\'); escape >= 0; escape = raw.indexOf('\\', from)) {
      plain.append(raw, from, escape);
      char code = raw.charAt(escape + 1);
      if (code == 'u') {
        plain.append((char) Integer.parseInt(raw.substring(escape + 2, escape + 6), 16));
        from = escape + 6;
      } else {
        int known = "bfnrt".indexOf(code);
        plain.append(known < 0 ? code : "\b\f\n\r\t".charAt(known));
        from = escape + 2;
      }
    }
    plain.append(raw, from, raw.length());
    return plain.toString();
  }
}

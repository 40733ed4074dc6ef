package io.concordkv.server.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.concordkv.server.wire.NetworkLimits;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Reads a sequence of messages in protobuf's JSON form, with the rules and error texts of etcd:
/// fields have their name in the `.proto` file or its camel-case form; integers may be strings;
/// bytes are base64 of either alphabet. [RequestRules] decides about unknown fields and enum
/// values.
final class JsonRequests implements JsonGateway.Requests {
  private static final Pattern NUMBER =
      Pattern.compile("-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][-+]?[0-9]+)?");

  /// No integer of 64 bits has more digits.
  private static final int MAX_DIGITS = 20;

  /// Limit of the characters of a number, for the time of its conversion.
  private static final int MAX_NUMBER_LENGTH = 1_000;

  /// Limit of the elements of all lists in a request. The element `{}` becomes an object, which
  /// needs far more memory than its text, and a body may have 16 MiB.
  static final int MAX_ELEMENTS = 100_000;

  private final byte[] text;
  private final RequestRules rules;

  /// Start of the current message. Positions in errors count from here.
  private int start;

  private int at;

  private int elements;

  JsonRequests(byte[] text, RequestRules rules) {
    this.text = text;
    this.rules = rules;
  }

  @Override
  public void checkEnd() throws JsonException {
    int rest = JsonScanner.skipSpace(text, at);
    if (rules == RequestRules.STRICT && rest < text.length) {
      refuse(rest, "text after the request; " + RequestRules.ONE_REQUEST);
    }
  }

  @Override
  public @Nullable Message next(Descriptor type) throws JsonException {
    var scanner = new JsonScanner(text, at);
    int next = scanner.start();
    if (next < 0) {
      return null;
    }
    int end = scanner.end();
    start = next;
    at = next;
    elements = 0;
    var message = DynamicMessage.newBuilder(type);
    object(message, 1);
    at = end;
    return message.build();
  }

  /// Reads an object. The scanner has checked the syntax.
  private void object(Message.Builder message, int depth) throws JsonException {
    if (depth > NetworkLimits.MESSAGE_DEPTH) {
      throw new JsonException("proto: exceeded max recursion depth");
    }
    if (token() != '{') {
      throw unexpected();
    }
    at++;
    Set<Object> seen = new HashSet<>();
    while (token() != '}') {
      if (text[at] == ',') {
        at++;
        continue;
      }
      int nameAt = at;
      var raw = raw();
      var name = string();
      var field = field(message.getDescriptorForType(), name);
      if (token() == ':') {
        at++;
      }
      if (field == null) {
        refuse(nameAt, rules.fieldRefusal(message.getDescriptorForType(), name));
        skip();
        continue;
      }
      if (!seen.add(field)) {
        throw error(nameAt, "duplicate field " + raw);
      }
      if (token() == 'n') {
        skip();
        continue;
      }
      var union = field.getRealContainingOneof();
      if (union != null && !seen.add(union)) {
        throw error(
            nameAt, "error parsing " + raw + ", oneof " + union.getFullName() + " is already set");
      }
      if (field.isMapField()) {
        map(message, field, depth);
      } else if (field.isRepeated()) {
        list(message, field, depth);
      } else {
        var value = value(message, field, depth);
        if (value != null) {
          message.setField(field, value);
        }
      }
    }
    at++;
  }

  private static @Nullable FieldDescriptor field(Descriptor type, String name) {
    for (var field : type.getFields()) {
      if (field.getJsonName().equals(name)) {
        return field;
      }
    }
    return type.findFieldByName(name);
  }

  private void list(Message.Builder message, FieldDescriptor field, int depth)
      throws JsonException {
    if (token() != '[') {
      throw unexpected();
    }
    at++;
    while (token() != ']') {
      if (text[at] == ',') {
        at++;
        continue;
      }
      countElement();
      var value = value(message, field, depth);
      if (value != null) {
        message.addRepeatedField(field, value);
      }
    }
    at++;
  }

  private void map(Message.Builder message, FieldDescriptor field, int depth) throws JsonException {
    if (token() != '{') {
      throw unexpected();
    }
    at++;
    var keyField = field.getMessageType().findFieldByName("key");
    var valueField = field.getMessageType().findFieldByName("value");
    Set<Object> seen = new HashSet<>();
    while (token() != '}') {
      if (text[at] == ',') {
        at++;
        continue;
      }
      countElement();
      var entry = DynamicMessage.newBuilder(field.getMessageType());
      int keyAt = at;
      var raw = raw();
      var key = mapKey(keyField);
      if (key == null) {
        throw error(keyAt, "invalid value for " + kind(keyField) + " key: " + raw);
      }
      if (!seen.add(key)) {
        throw error(keyAt, "duplicate map key " + raw);
      }
      if (token() == ':') {
        at++;
      }
      var value = value(entry, valueField, depth);
      if (value != null) {
        message.addRepeatedField(
            field, entry.setField(keyField, key).setField(valueField, value).build());
      }
    }
    at++;
  }

  /// Keys of all types are strings.
  private @Nullable Object mapKey(FieldDescriptor field) throws JsonException {
    return switch (field.getJavaType()) {
      case STRING -> string();
      case BOOLEAN -> Map.of("true", true, "false", false).get(string());
      default -> integer(field, text[at]);
    };
  }

  private void countElement() throws JsonException {
    if (++elements > MAX_ELEMENTS) {
      throw new JsonException(
          "a request may have at most "
              + MAX_ELEMENTS
              + " list elements: divide it into several requests");
    }
  }

  private static String kind(FieldDescriptor field) {
    return field.getType().name().toLowerCase(Locale.ROOT);
  }

  /// Returns null for an unknown name of an enum value.
  private @Nullable Object value(Message.Builder message, FieldDescriptor field, int depth)
      throws JsonException {
    if (field.getJavaType() == JavaType.MESSAGE) {
      var inner = message.newBuilderForField(field);
      object(inner, depth + 1);
      return inner.build();
    }
    byte first = token();
    int valueAt = at;
    Object value =
        switch (field.getJavaType()) {
          case BOOLEAN -> first == 't' ? Boolean.TRUE : first == 'f' ? Boolean.FALSE : null;
          case STRING -> first == '"' ? string() : null;
          case BYTE_STRING -> first == '"' ? bytes() : null;
          case ENUM -> enumValue(field, first);
          case INT, LONG -> integer(field, first);
          case FLOAT, DOUBLE -> fraction(field, first);
          case MESSAGE -> throw new IllegalStateException("not a scalar: " + field);
        };
    at = valueAt;
    if (value == null && !(field.getJavaType() == JavaType.ENUM && first == '"')) {
      throw error(
          at, "invalid value for " + kind(field) + " field " + field.getJsonName() + ": " + raw());
    }
    if (value == null || (value instanceof EnumValueDescriptor named && named.getIndex() < 0)) {
      refuse(at, rules.enumRefusal(field.getEnumType(), raw()));
    }
    skip();
    return value;
  }

  private @Nullable Object enumValue(FieldDescriptor field, byte first) throws JsonException {
    if (first == '"') {
      return field.getEnumType().findValueByName(string());
    }
    var number = first == '-' || Character.isDigit(first) ? exact(raw(), Integer.SIZE - 1) : null;
    return number == null
        ? null
        : field.getEnumType().findValueByNumberCreatingIfUnknown(number.intValue());
  }

  private @Nullable Object integer(FieldDescriptor field, byte first) throws JsonException {
    var digits = first == '"' ? string() : raw();
    boolean small = field.getJavaType() == JavaType.INT;
    boolean unsigned =
        switch (field.getType()) {
          case UINT32, UINT64, FIXED32, FIXED64 -> true;
          default -> false;
        };
    var number = exact(digits, (small ? Integer.SIZE : Long.SIZE) - (unsigned ? 0 : 1));
    if (number == null || (unsigned && number.signum() < 0)) {
      return null;
    }
    return small ? (Object) number.intValue() : (Object) number.longValue();
  }

  /// Returns null for a number that is too large for the field.
  private @Nullable Object fraction(FieldDescriptor field, byte first) throws JsonException {
    var digits = first == '"' ? string() : raw();
    boolean named = Set.of("NaN", "Infinity", "-Infinity").contains(digits);
    if (!named && (digits.length() > MAX_NUMBER_LENGTH || !NUMBER.matcher(digits).matches())) {
      return null;
    }
    Number number =
        field.getJavaType() == JavaType.FLOAT
            ? (Number) Float.valueOf(digits)
            : (Number) Double.valueOf(digits);
    return named || Double.isFinite(number.doubleValue()) ? number : null;
  }

  /// Returns the integer that `digits` stand for, or null if that is none of at most `bits` bits.
  private static @Nullable BigInteger exact(String digits, int bits) {
    if (digits.length() > MAX_NUMBER_LENGTH || !NUMBER.matcher(digits).matches()) {
      return null;
    }
    try {
      var number = new BigDecimal(digits).stripTrailingZeros();
      if (number.scale() > 0 || number.precision() - number.scale() > MAX_DIGITS) {
        return null;
      }
      var integer = number.toBigIntegerExact();
      return integer.bitLength() <= bits ? integer : null;
    } catch (NumberFormatException e) {
      // The exponent has more than 32 bits.
      return null;
    }
  }

  private @Nullable ByteString bytes() throws JsonException {
    int end = new JsonScanner(text, at).end();
    var base64 = Arrays.copyOfRange(text, at + 1, end - 1);
    boolean ofUrls = false;
    for (byte each : base64) {
      if (each == '\\') {
        // Tools such as `base64` break their output into lines.
        base64 = string().replace("\r", "").replace("\n", "").getBytes(StandardCharsets.UTF_8);
        ofUrls = new String(base64, StandardCharsets.UTF_8).matches("(?s).*[-_].*");
        break;
      }
      ofUrls |= each == '-' || each == '_';
    }
    try {
      var decoder = ofUrls ? Base64.getUrlDecoder() : Base64.getDecoder();
      return UnsafeByteOperations.unsafeWrap(decoder.decode(base64));
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  /// Reads a string.
  private String string() throws JsonException {
    int end = new JsonScanner(text, at).end();
    var string = JsonScanner.unescaped(text, at + 1, end - 1);
    at = end;
    return string;
  }

  private void skip() throws JsonException {
    at = new JsonScanner(text, at).end();
  }

  /// The text of the next token. Of an object or array, it is the first character.
  private String raw() throws JsonException {
    int end = text[at] == '{' || text[at] == '[' ? at + 1 : new JsonScanner(text, at).end();
    return new String(text, at, end - at, StandardCharsets.UTF_8);
  }

  private byte token() {
    at = JsonScanner.skipSpace(text, at);
    return text[at];
  }

  private JsonException unexpected() throws JsonException {
    return new JsonException("proto: syntax error " + position(at) + ": unexpected token " + raw());
  }

  private void refuse(int where, @Nullable String refusal) throws JsonException {
    if (refusal != null) {
      throw new JsonException("proto: " + position(where) + ": " + refusal, true);
    }
  }

  private JsonException error(int where, String what) {
    return new JsonException("proto: " + position(where) + ": " + what);
  }

  private String position(int where) {
    int line = 1;
    int lineStart = start;
    for (int i = start; i < where; i++) {
      if (text[i] == '\n') {
        line++;
        lineStart = i + 1;
      }
    }
    var before = new String(text, lineStart, where - lineStart, StandardCharsets.UTF_8);
    int column = before.codePointCount(0, before.length()) + 1;
    return "(line " + line + ":" + column + ")";
  }
}

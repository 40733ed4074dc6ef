package io.concordkv.edge.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.concordkv.edge.wire.NetworkLimits;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonToken;

/// Reads a sequence of messages in protobuf's JSON form, with the rules and error texts of etcd:
/// fields have their name in the `.proto` file or its camel-case form; integers may be strings;
/// bytes are base64 of either alphabet. [RequestRules] decides about unknown fields and enum
/// values.
final class JsonRequests implements JsonGateway.Requests {
  private static final Pattern NUMBER =
      Pattern.compile("-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][-+]?[0-9]+)?");

  /// No integer of 64 bits has more digits.
  private static final int MAX_DIGITS = 20;

  /// Limit of the elements of all lists in a request. The element `{}` becomes an object, which
  /// needs far more memory than its text, and a body may have 16 MiB.
  static final int MAX_ELEMENTS = 100_000;

  private final JsonTokens tokens;
  private final RequestRules rules;

  /// The number of list elements and map entries in the current message.
  private int elements;

  JsonRequests(byte[] body, RequestRules rules) {
    tokens = new JsonTokens(body);
    this.rules = rules;
  }

  @Override
  public @Nullable Message next(Descriptor type) throws JsonException {
    try {
      if (!tokens.nextRoot()) {
        return null;
      }
      elements = 0;
      return message(DynamicMessage.newBuilder(type), 1);
    } catch (JacksonException e) {
      throw tokens.translate(e);
    }
  }

  @Override
  public void checkEnd() throws JsonException {
    if (rules == RequestRules.STRICT && tokens.hasRest()) {
      refuse(tokens.restOffset(), "text after the request; " + RequestRules.ONE_REQUEST);
    }
  }

  /// Reads from the first token of an object to its last.
  private Message message(Message.Builder message, int depth) throws JsonException {
    if (depth > NetworkLimits.MESSAGE_DEPTH) {
      throw new JsonException("proto: exceeded max recursion depth");
    }
    expect(JsonToken.START_OBJECT);
    var type = message.getDescriptorForType();
    Set<Object> seen = new HashSet<>();
    while (tokens.next() != JsonToken.END_OBJECT) {
      int nameAt = tokens.offset();
      var name = tokens.text();
      var field = field(type, name);
      if (field == null) {
        refuse(nameAt, rules.fieldRefusal(type, name));
        tokens.skipValue();
        continue;
      }
      if (!seen.add(field)) {
        throw error(nameAt, "duplicate field " + tokens.quoted());
      }
      if (tokens.next() == JsonToken.VALUE_NULL) {
        continue;
      }
      var union = field.getRealContainingOneof();
      if (union != null && !seen.add(union)) {
        throw error(
            nameAt,
            "error parsing \"%s\", oneof %s is already set".formatted(name, union.getFullName()));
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
    return message.build();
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
    expect(JsonToken.START_ARRAY);
    while (tokens.next() != JsonToken.END_ARRAY) {
      countElement();
      var value = value(message, field, depth);
      if (value != null) {
        message.addRepeatedField(field, value);
      }
    }
  }

  private void map(Message.Builder message, FieldDescriptor field, int depth) throws JsonException {
    expect(JsonToken.START_OBJECT);
    var keyField = field.getMessageType().findFieldByName("key");
    var valueField = field.getMessageType().findFieldByName("value");
    Set<Object> seen = new HashSet<>();
    while (tokens.next() != JsonToken.END_OBJECT) {
      countElement();
      var key = mapKey(keyField);
      if (key == null) {
        throw error(
            tokens.offset(), "invalid value for " + kind(keyField) + " key: " + tokens.quoted());
      }
      if (!seen.add(key)) {
        throw error(tokens.offset(), "duplicate map key " + tokens.quoted());
      }
      var _ = tokens.next();
      var entry = DynamicMessage.newBuilder(field.getMessageType());
      var value = value(entry, valueField, depth);
      if (value != null) {
        message.addRepeatedField(
            field, entry.setField(keyField, key).setField(valueField, value).build());
      }
    }
  }

  /// Keys of all types are strings.
  private @Nullable Object mapKey(FieldDescriptor field) {
    return switch (field.getJavaType()) {
      case STRING -> tokens.unicodeText();
      case BOOLEAN -> Map.of("true", true, "false", false).get(tokens.text());
      default -> integer(field);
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

  /// Returns null for an ignored name of an enum value.
  private @Nullable Object value(Message.Builder message, FieldDescriptor field, int depth)
      throws JsonException {
    var token = tokens.current();
    Object value =
        switch (field.getJavaType()) {
          case MESSAGE -> message(message.newBuilderForField(field), depth + 1);
          case BOOLEAN -> token.isBoolean() ? (Object) (token == JsonToken.VALUE_TRUE) : null;
          case STRING -> tokens.isString() ? tokens.unicodeText() : null;
          case BYTE_STRING -> tokens.isString() ? bytes() : null;
          case ENUM -> enumValue(field.getEnumType());
          case INT, LONG -> integer(field);
          case FLOAT, DOUBLE -> fraction(field);
        };
    if (value == null && !(field.getJavaType() == JavaType.ENUM && tokens.isString())) {
      throw error(
          tokens.offset(),
          "invalid value for %s field %s: %s"
              .formatted(kind(field), field.getJsonName(), tokens.quoted()));
    }
    return value;
  }

  private @Nullable Object enumValue(EnumDescriptor type) throws JsonException {
    var number = tokens.isString() ? null : exact(tokens.text(), Integer.SIZE - 1);
    var known =
        number == null
            ? (tokens.isString() ? type.findValueByName(tokens.text()) : null)
            : type.findValueByNumber(number.intValue());
    if (known != null) {
      return known;
    }
    refuse(tokens.offset(), rules.enumRefusal(type, tokens.quoted()));
    return number == null ? null : type.findValueByNumberCreatingIfUnknown(number.intValue());
  }

  private @Nullable Object integer(FieldDescriptor field) {
    var digits = tokens.text();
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
  private @Nullable Object fraction(FieldDescriptor field) {
    var digits = tokens.text();
    boolean named = Set.of("NaN", "Infinity", "-Infinity").contains(digits);
    if (!named && !isNumber(digits)) {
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
    if (!isNumber(digits)) {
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

  private static boolean isNumber(String text) {
    return text.length() <= JsonTokens.MAX_NUMBER_LENGTH && NUMBER.matcher(text).matches();
  }

  private @Nullable ByteString bytes() {
    var plain = tokens.plainString();
    // Tools such as `base64` break their output into lines.
    var base64 =
        plain == null
            ? tokens.text().replace("\r", "").replace("\n", "").getBytes(StandardCharsets.UTF_8)
            : plain.toByteArray();
    boolean ofUrls = false;
    for (byte each : base64) {
      ofUrls |= each == '-' || each == '_';
    }
    try {
      var decoder = ofUrls ? Base64.getUrlDecoder() : Base64.getDecoder();
      return UnsafeByteOperations.unsafeWrap(decoder.decode(base64));
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private void expect(JsonToken token) throws JsonException {
    if (tokens.current() != token) {
      throw new JsonException(
          "proto: syntax error %s: unexpected token %s"
              .formatted(tokens.position(tokens.offset()), tokens.quoted()));
    }
  }

  private void refuse(int offset, @Nullable String refusal) throws JsonException {
    if (refusal != null) {
      throw new JsonException("proto: " + tokens.position(offset) + ": " + refusal, true);
    }
  }

  private JsonException error(int offset, String what) {
    return new JsonException("proto: " + tokens.position(offset) + ": " + what);
  }
}

package io.concordkv.cli.transfer;

import com.google.protobuf.ByteString;
import io.concordkv.cli.rows.LiteralJson;
import io.concordkv.cli.rows.RefusedRow;
import io.concordkv.cli.rows.RowFields;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/// A pair as a row with the fields `key` and `value`, without the loss of a byte. Bytes that are no
/// UTF-8 are in `key_base64` or `value_base64`. A compact JSON object stands as itself.
final class PairRow {
  static final String KEY = "key";
  static final String VALUE = "value";
  static final String LEASED = "leased";
  static final String TTL = "ttl";
  static final String LEASE = "lease";
  private static final String BASE64 = "_base64";
  private static final List<String> FIELDS =
      List.of(KEY, VALUE, LEASED, LEASE, KEY + BASE64, VALUE + BASE64);

  /// A row is one level deeper than its value, and parsers limit the depth.
  private static final int MAX_BRACKETS = 400;

  private PairRow() {}

  /// The line of an export.
  static String exported(ByteString key, ByteString value, @Nullable RowLease lease) {
    return withLease(row(key, value), lease).toString();
  }

  private static ObjectNode withLease(ObjectNode row, @Nullable RowLease lease) {
    if (lease != null) {
      row.put(LEASED, true);
      if (lease.ttlSeconds() > 0) {
        row.put(TTL, lease.ttlSeconds());
      }
      if (!lease.id().isEmpty()) {
        row.put(LEASE, lease.id());
      }
    }
    return row;
  }

  private static ObjectNode row(ByteString key, ByteString value) {
    var row = RowFields.JSON.createObjectNode();
    put(row, KEY, key);
    var text = value.toStringUtf8();
    var object = object(value, text);
    if (object != null && brackets(text) < MAX_BRACKETS && object.toString().equals(text)) {
      row.putRawValue(VALUE, new RawValue(text));
    } else {
      put(row, VALUE, value);
    }
    return row;
  }

  private static int brackets(String text) {
    int count = 0;
    for (int i = 0; i < text.length(); i++) {
      count += text.charAt(i) == '{' || text.charAt(i) == '[' ? 1 : 0;
    }
    return count;
  }

  static void put(ObjectNode row, String name, ByteString bytes) {
    if (bytes.isValidUtf8()) {
      row.put(name, bytes.toStringUtf8());
    } else {
      row.put(name + BASE64, Base64.getEncoder().encodeToString(bytes.toByteArray()));
    }
  }

  /// Returns null if the value is no JSON object.
  static @Nullable JsonNode object(ByteString value) {
    return object(value, value.toStringUtf8());
  }

  private static @Nullable JsonNode object(ByteString value, String text) {
    try {
      return text.stripLeading().startsWith("{") && value.isValidUtf8()
          ? LiteralJson.parse(text)
          : null;
    } catch (JacksonException _) {
      return null;
    }
  }

  /// Reads the key or the value of a row.
  static ByteString bytes(JsonNode row, String name) {
    var encoded = row.get(name + BASE64);
    try {
      return encoded == null
          ? ByteString.copyFromUtf8(unicode(RowFields.require(row, name)))
          : ByteString.copyFrom(Base64.getDecoder().decode(RowFields.text(encoded)));
    } catch (IllegalArgumentException _) {
      throw new RefusedRow(name + BASE64 + " is not Base64");
    }
  }

  static boolean hasKey(JsonNode row) {
    return RowFields.find(row, KEY) != null || row.has(KEY + BASE64);
  }

  /// Whether the key or value `name` of a row is binary.
  static boolean isBinary(JsonNode row, String name) {
    return List.of(KEY, VALUE).contains(name) && !row.has(name) && row.has(name + BASE64);
  }

  static boolean isField(String name) {
    return FIELDS.stream().anyMatch(each -> RowFields.same(each, name));
  }

  /// Returns the text if UTF-8 can hold it. An escape of JSON can name half of a character.
  static String unicode(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))
          && Character.isBmpCodePoint(text.codePointAt(i++))) {
        throw new RefusedRow(
            "a text has half of a surrogate pair, which is not a character: remove its escape");
      }
    }
    return text;
  }
}

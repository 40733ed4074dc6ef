package io.concordkv.cli.rows;

import org.jspecify.annotations.Nullable;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.json.JsonMapper;

/// The fields of a row, by names as users type them.
public final class RowFields {
  /// Keeps all digits of numbers, and refuses objects that would lose a field.
  public static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .build();

  private static final int MAX_PLAIN_SCALE = 20;

  private RowFields() {}

  /// Finds a field by its name, or by a path such as `address.city`. Returns null if it is missing
  /// or null.
  public static @Nullable JsonNode find(JsonNode row, String path) {
    var found = row.get(path);
    if (found == null) {
      var wanted = spaced(path);
      for (var each : row.properties()) {
        if (spaced(each.getKey()).equalsIgnoreCase(wanted)) {
          found = each.getValue();
          break;
        }
      }
    }
    int dot = path.indexOf('.');
    if (found == null && dot > 0) {
      var inner = find(row, path.substring(0, dot));
      return inner == null ? null : find(inner, path.substring(dot + 1));
    }
    return found == null || found.isNull() ? null : found;
  }

  /// Returns the text of the field at `path`, or throws [RefusedRow] if the row lacks it.
  ///
  /// @throws RefusedRow if the field is missing
  public static String require(JsonNode row, String path) {
    var found = find(row, path);
    if (found == null) {
      throw new RefusedRow("the row has no " + path);
    }
    return text(found);
  }

  /// Returns the text of a required field, in which a number of usual size has no exponent. R
  /// writes 1700000000 as `1.7e+09`.
  public static String requirePlain(JsonNode row, String path) {
    var found = find(row, path);
    return found != null
            && found.isBigDecimal()
            && Math.abs((long) found.decimalValue().scale()) <= MAX_PLAIN_SCALE
        ? found.decimalValue().toPlainString()
        : require(row, path);
  }

  /// Stops the import if a field for a key or a label is an object or an array.
  public static void requireScalar(long line, String path, @Nullable JsonNode field) {
    if (field == null || !field.isContainer()) {
      return;
    }
    var inner = new StringBuilder(path);
    for (var each = field; each.isObject() && !each.isEmpty(); each = each.iterator().next()) {
      inner.append('.').append(each.propertyNames().iterator().next());
    }
    throw RowFile.doubt(
        line,
        "the field %s is %.100s instead of a single value. Name %s"
            .formatted(
                path,
                field,
                inner.length() == path.length()
                    ? "another field"
                    : "a field inside it, such as " + inner));
  }

  /// A string without its quotes, and other values as JSON.
  public static String text(JsonNode value) {
    if (value.isBigDecimal()) {
      // The node itself would start a JSON generator.
      return value.decimalValue().toString();
    }
    return value.isString() ? value.stringValue() : value.toString();
  }

  /// Whether two names differ only in their letter case, and in the signs between words.
  public static boolean same(String one, String other) {
    return spaced(one).equalsIgnoreCase(spaced(other));
  }

  private static String spaced(String name) {
    return trimmed(name).replace('_', ' ').replace('-', ' ');
  }

  /// Removes spaces and invisible characters at both ends.
  static String trimmed(String text) {
    int from = 0;
    int to = text.length();
    while (from < to && isBlank(text.charAt(from))) {
      from++;
    }
    while (from < to && isBlank(text.charAt(to - 1))) {
      to--;
    }
    return text.substring(from, to);
  }

  private static boolean isBlank(char sign) {
    if (sign > ' ' && sign <= '~') {
      return false;
    }
    return Character.isWhitespace(sign)
        || Character.isSpaceChar(sign)
        || sign == 0xfeff
        || sign == 0x200b
        || sign == 0x1a;
  }
}

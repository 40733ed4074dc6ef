package io.concordkv.cli.transfer;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.rows.RefusedRow;
import io.concordkv.cli.rows.RowFields;
import io.concordkv.cli.rows.RowFile;
import io.concordkv.member.text.ByteText;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/// Makes the key of a row: `{name}` is a field, `{#}` the number of the row. Other braces stay, so
/// `{{id}}` gives a tag.
record KeyTemplate(String text) {
  private static final Pattern FIELD = Pattern.compile("\\{([^{}]+)}");
  private static final String NUMBER = "#";

  /// Selects a field of a GeoJSON feature itself, instead of its property.
  private static final String OF_FEATURE = "feature.";

  KeyTemplate {
    if (!FIELD.matcher(text).find()) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "all rows would get the same key: name a field, as in 'shop/{id}', or the number of the row, as in 'shop/{#}'");
    }
  }

  List<String> fields() {
    return FIELD
        .matcher(text)
        .results()
        .map(each -> each.group(1))
        .filter(each -> !each.equals(NUMBER))
        .toList();
  }

  /// Stops the import if a name has two meanings, or if its field is not a single value.
  String key(JsonNode row, long number, long line) {
    return FIELD
        .matcher(text)
        .replaceAll(each -> {
          var name = each.group(1);
          var value = name.equals(NUMBER) ? Long.toString(number) : text(row, name, line);
          if (value.isEmpty()) {
            throw new RefusedRow("the row has no " + name);
          }
          return java.util.regex.Matcher.quoteReplacement(value);
        });
  }

  private static String text(JsonNode row, String name, long line) {
    if (PairRow.isBinary(row, name)) {
      return ByteText.decode(PairRow.bytes(row, name).toByteArray());
    }
    var field = row.has("geometry") ? ofFeature(row, name, line) : RowFields.find(row, name);
    RowFields.requireScalar(line, name, field);
    return field == null ? "" : PairRow.unicode(RowFields.text(field));
  }

  /// A feature of GeoJSON has its own fields in `properties`. Its `type` is always `Feature`.
  private static @Nullable JsonNode ofFeature(JsonNode row, String name, long line) {
    var own = RowFields.find(row, name);
    var property = RowFields.find(row.path("properties"), name);
    if (own == null && property == null && name.startsWith(OF_FEATURE)) {
      return RowFields.find(row, name.substring(OF_FEATURE.length()));
    } else if (own == null
        || (RowFields.same(name, "type") && RowFields.text(own).equals("Feature"))) {
      return property;
    } else if (property != null && !RowFields.text(property).equals(RowFields.text(own))) {
      throw RowFile.doubt(
          line,
          "{%1$s} names both a field of the feature and a property. Write {feature.%1$s} or {properties.%1$s}"
              .formatted(name));
    }
    return own;
  }
}

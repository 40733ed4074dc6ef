package io.concordkv.cli.transfer;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.rows.RefusedRow;
import io.concordkv.cli.rows.RowFields;
import io.concordkv.cli.text.ByteText;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/// Makes the key of a row: `{name}` is a field, `{#}` the number of the row. Other braces stay, so
/// `{{id}}` gives a tag.
record KeyTemplate(String text) {
  private static final Pattern FIELD = Pattern.compile("\\{([^{}]+)}");
  private static final String NUMBER = "#";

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

  /// @param warn gets a text for each name with two meanings
  String key(JsonNode row, long number, Consumer<String> warn) {
    return FIELD
        .matcher(text)
        .replaceAll(each -> {
          var name = each.group(1);
          var value = name.equals(NUMBER) ? Long.toString(number) : text(row, name, warn);
          if (value.isEmpty()) {
            throw new RefusedRow("the row has no " + name);
          }
          return java.util.regex.Matcher.quoteReplacement(value);
        });
  }

  private static String text(JsonNode row, String name, Consumer<String> warn) {
    if (PairRow.isBinary(row, name)) {
      return ByteText.decode(PairRow.bytes(row, name).toByteArray());
    }
    boolean property = row.has("geometry") && isProperty(row, name, warn);
    return PairRow.unicode(RowFields.require(property ? row.path("properties") : row, name));
  }

  /// A feature of GeoJSON has its own fields in `properties`. Its `type` is always `Feature`.
  private static boolean isProperty(JsonNode row, String name, Consumer<String> warn) {
    var own = RowFields.find(row, name);
    var property = RowFields.find(row.path("properties"), name);
    if (own == null) {
      return true;
    } else if (RowFields.same(name, "type") && RowFields.text(own).equals("Feature")) {
      if (property == null) {
        warn.accept("{%s} is Feature for each feature without this property".formatted(name));
      }
      return property != null;
    } else if (property != null && !RowFields.text(property).equals(RowFields.text(own))) {
      warn.accept(
          "{%1$s} is the field of the feature; write {properties.%1$s} for its property"
              .formatted(name));
    }
    return false;
  }
}

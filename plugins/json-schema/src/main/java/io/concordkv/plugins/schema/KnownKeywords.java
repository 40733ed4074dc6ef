package io.concordkv.plugins.schema;

import com.networknt.schema.dialect.Dialect;
import java.util.Set;
import java.util.function.Function;
import tools.jackson.databind.JsonNode;

/// Refuses keywords and formats that a draft does not define. The standard ignores them, so a
/// typing error such as `requierd` would accept the values that it should reject.
///
/// @param dialects the dialect for a `$schema`
record KnownKeywords(Function<String, Dialect> dialects, boolean checksFormats) {
  /// Keywords that restrict no value in any draft, so each draft may have them.
  private static final Set<String> ANNOTATIONS =
      Set.of(
          "$schema",
          "$comment",
          "$defs",
          "definitions",
          "title",
          "description",
          "default",
          "examples",
          "example",
          "deprecated",
          "readOnly",
          "writeOnly",
          "contentEncoding",
          "contentMediaType",
          "contentSchema");

  /// Keywords whose value maps names to schemas.
  private static final Set<String> MAPS =
      Set.of(
          "properties",
          "patternProperties",
          "dependentSchemas",
          "dependencies",
          "$defs",
          "definitions");

  /// Keywords whose value is a schema or a list of schemas.
  private static final Set<String> APPLICATORS =
      Set.of(
          "allOf",
          "anyOf",
          "oneOf",
          "not",
          "if",
          "then",
          "else",
          "items",
          "prefixItems",
          "additionalItems",
          "unevaluatedItems",
          "contains",
          "additionalProperties",
          "unevaluatedProperties",
          "propertyNames");

  /// Checks a schema or a list of schemas, with all their parts.
  ///
  /// @param place the position of `schema`, for messages
  void check(JsonNode schema, Dialect outer, String place) {
    if (schema.isArray()) {
      for (int i = 0; i < schema.size(); i++) {
        check(schema.get(i), outer, place + "/" + i);
      }
      return;
    }
    var own = schema.path("$schema");
    var dialect = own.isString() ? dialects.apply(own.asString()) : outer;
    schema.forEachEntry((keyword, value) -> {
      var inner = place + "/" + keyword;
      if (!dialect.getKeywords().containsKey(keyword)
          && !ANNOTATIONS.contains(keyword)
          && !keyword.startsWith("x-")) {
        throw new IllegalArgumentException(
            "%s is no keyword of the schema's draft, so it has no effect. Correct it, or rename it to x-%s"
                .formatted(inner, keyword));
      } else if (MAPS.contains(keyword)) {
        value.forEachEntry((name, part) -> check(part, dialect, inner + "/" + name));
      } else if (APPLICATORS.contains(keyword)) {
        check(value, dialect, inner);
      } else if (checksFormats
          && keyword.equals("format")
          && !BoundedFormat.isStandard(value.asString(""))) {
        throw new IllegalArgumentException(
            "%s names the unknown format %s. Correct it, or remove it".formatted(inner, value));
      }
    });
  }
}

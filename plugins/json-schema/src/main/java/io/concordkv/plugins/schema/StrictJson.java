package io.concordkv.plugins.schema;

import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Parses exactly one JSON value of bounded size. It refuses repeated names, since readers disagree
/// on which one counts.
final class StrictJson {
  private static final int MAX_TOKENS = 100_000;
  private static final int MAX_DEPTH = 64;

  /// A division of 1e999999999 would compute all its digits.
  private static final int MAX_SCALE = 1000;

  private static final long TOKEN_BYTES = 100;

  private static final JsonMapper JSON =
      JsonMapper.builder(
              JsonFactory.builder()
                  .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
                  .streamReadConstraints(
                      StreamReadConstraints.builder()
                          .maxTokenCount(MAX_TOKENS)
                          .maxNestingDepth(MAX_DEPTH)
                          .build())
                  .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                  .build())
          .enable(
              DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
              DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .build();

  private StrictJson() {}

  /// The most heap for the text and the tree of a value.
  static long memoryBytes(byte[] text) {
    return 8L * text.length + TOKEN_BYTES * maxTokens(text);
  }

  /// An upper bound of the names and values in a text: a separator precedes all but the first.
  static int maxTokens(byte[] text) {
    int tokens = 1;
    for (byte each : text) {
      tokens += each == ',' || each == ':' || each == '[' || each == '{' ? 1 : 0;
    }
    return Math.min(tokens, MAX_TOKENS);
  }

  /// @throws IllegalArgumentException with the reason
  static JsonNode parse(String text) {
    try {
      var tree = JSON.readTree(text);
      if (tree.isMissingNode()) {
        throw new IllegalArgumentException("not JSON: it is empty");
      }
      checkNumbers(tree);
      return tree;
    } catch (JacksonException e) {
      var at = e.getLocation();
      var place =
          at == null || at.getLineNr() < 1
              ? "too large"
              : "not JSON at line %d, column %d".formatted(at.getLineNr(), at.getColumnNr());
      throw new IllegalArgumentException(place + ": " + e.getOriginalMessage(), e);
    }
  }

  private static void checkNumbers(JsonNode node) {
    if (node.isBigDecimal() && Math.abs((long) node.decimalValue().scale()) > MAX_SCALE) {
      throw new IllegalArgumentException("too large: an exponent is beyond " + MAX_SCALE);
    }
    node.forEach(StrictJson::checkNumbers);
  }
}

package io.concordkv.plugins.schema;

import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.keyword.BaseKeywordValidator;
import com.networknt.schema.keyword.Keyword;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.path.NodePath;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/// The keywords that look for equal values. They sort [CanonicalJson], because the hash sets of the
/// library take quadratic time for values with equal hash codes, and no interrupt ends them.
enum SortingKeyword implements Keyword {
  UNIQUE_ITEMS("uniqueItems"),
  ENUM("enum");

  private final String value;

  SortingKeyword(String value) {
    this.value = value;
  }

  /// Those of these keywords that `dialect` has.
  static List<SortingKeyword> of(Dialect dialect) {
    return Stream.of(values())
        .filter(each -> dialect.getKeywords().containsKey(each.value))
        .toList();
  }

  @Override
  public String getValue() {
    return value;
  }

  @Override
  public KeywordValidator newValidator(
      SchemaLocation location, JsonNode setting, Schema parent, SchemaContext context) {
    Predicate<JsonNode> accepts =
        switch (this) {
          case UNIQUE_ITEMS -> setting.asBoolean(false) ? SortingKeyword::isUnique : _ -> true;
          case ENUM -> {
            var allowed = sorted(setting);
            yield node -> allowed.contains(CanonicalJson.of(node));
          }
        };
    var shown =
        setting.valueStream().map(JsonNode::toString).collect(Collectors.joining(", ", "[", "]"));
    return new BaseKeywordValidator(this, setting, location, parent, context) {
      @Override
      public void validate(ExecutionContext check, JsonNode node, JsonNode root, NodePath path) {
        if (!accepts.test(node)) {
          check.addError(
              error()
                  .instanceNode(node)
                  .instanceLocation(path)
                  .evaluationPath(check.getEvaluationPath())
                  .locale(check.getExecutionConfig().getLocale())
                  .arguments(shown)
                  .build());
        }
      }
    };
  }

  private static boolean isUnique(JsonNode node) {
    return !node.isArray() || sorted(node).size() == node.size();
  }

  private static Set<String> sorted(JsonNode items) {
    return items
        .valueStream()
        .map(CanonicalJson::of)
        .collect(Collectors.toCollection(TreeSet::new));
  }
}

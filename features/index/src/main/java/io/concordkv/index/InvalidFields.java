package io.concordkv.index;

import io.concordkv.proto.v1.AggregateRequest;
import io.concordkv.proto.v1.FieldCondition;
import io.concordkv.proto.v1.FieldGrouping;
import io.concordkv.proto.v1.GroupMeasure;
import io.concordkv.proto.v1.IndexQuery;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/// Selects the keys whose invalid values would make an aggregation wrong.
final class InvalidFields {
  private InvalidFields() {}

  /// The fields that must be valid: those of groups, measures and conditions. A request that tests
  /// the validity of a field expects invalid values there.
  static List<String> checked(AggregateRequest request) {
    var tests = request.getQuery().getWhereList().stream().flatMap(InvalidFields::tests).toList();
    var expected =
        tests.stream().filter(FieldCondition::hasInvalid).map(FieldCondition::getField).toList();
    if (request.getSkipInvalid() || expected.contains("")) {
      return List.of();
    }
    return Stream.of(
            request.getByList().stream().map(FieldGrouping::getField),
            request.getMeasuresList().stream().map(GroupMeasure::getField),
            tests.stream().map(FieldCondition::getField))
        .flatMap(Function.identity())
        .filter(field -> !field.isEmpty() && !expected.contains(field))
        .distinct()
        .toList();
  }

  /// The keys with an invalid `field` that match `query`, or might with a valid one.
  static IndexQuery keysWith(String field, IndexQuery query) {
    var others =
        query.getWhereList().stream()
            .filter(each -> tests(each).noneMatch(test -> test.getField().equals(field)))
            .toList();
    return query.toBuilder()
        .clearWhere()
        .addAllWhere(others)
        .addWhere(FieldCondition.newBuilder().setField(field).setInvalid(true))
        .build();
  }

  private static Stream<FieldCondition> tests(FieldCondition condition) {
    return condition.hasEither()
        ? condition.getEither().getConditionsList().stream().flatMap(InvalidFields::tests)
        : Stream.of(condition);
  }
}

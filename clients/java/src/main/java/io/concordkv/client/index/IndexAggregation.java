package io.concordkv.client.index;

import io.concordkv.proto.v1.AggregateRequest;
import io.concordkv.proto.v1.FieldGrouping;
import io.concordkv.proto.v1.GroupMeasure;
import java.time.ZoneId;
import java.util.function.Consumer;

/// An aggregation. It is immutable: each method returns a new one. The rows have the groups and the
/// measures in the order of these calls.
public record IndexAggregation(AggregateRequest request) {
  /// Starts an aggregation over all keys of the index.
  public static IndexAggregation ofAll() {
    return of(IndexSearch.all());
  }

  /// Starts an aggregation over all keys that a search matches. The search's order and limit are
  /// ignored.
  public static IndexAggregation of(IndexSearch search) {
    return new IndexAggregation(
        AggregateRequest.newBuilder().setQuery(search.request().getQuery()).build());
  }

  /// One group for each value.
  public IndexAggregation groupBy(String field) {
    return groupBy(field, 0);
  }

  /// One group for each interval of a number.
  public IndexAggregation groupBy(String field, double interval) {
    return with(next -> next.addByBuilder().setField(field).setInterval(interval));
  }

  /// One group for each calendar unit of a time.
  public IndexAggregation groupBy(String field, FieldGrouping.Unit unit, ZoneId zone) {
    return with(
        next -> next.addByBuilder().setField(field).setUnit(unit).setTimeZone(zone.getId()));
  }

  /// Adds a measure: the number of keys in each group.
  public IndexAggregation count() {
    return measure(GroupMeasure.Function.COUNT, "", 0);
  }

  /// Adds a measure: the sum of a field in each group.
  public IndexAggregation sum(String field) {
    return measure(GroupMeasure.Function.SUM, field, 0);
  }

  /// Adds a measure: the smallest value of a field in each group.
  public IndexAggregation min(String field) {
    return measure(GroupMeasure.Function.MIN, field, 0);
  }

  /// Adds a measure: the largest value of a field in each group.
  public IndexAggregation max(String field) {
    return measure(GroupMeasure.Function.MAX, field, 0);
  }

  /// Adds a measure: the arithmetic mean of a field in each group.
  public IndexAggregation avg(String field) {
    return measure(GroupMeasure.Function.AVG, field, 0);
  }

  /// Adds a measure: an approximate percentile of a field in each group.
  ///
  /// @param percent 0 to 100. The result is within 1 % of the true value
  public IndexAggregation percentile(String field, double percent) {
    return measure(GroupMeasure.Function.PERCENTILE, field, percent);
  }

  /// Only the groups with the largest first measure.
  public IndexAggregation top(int groups) {
    return with(next -> next.setOrderBy(-1).setLimit(groups));
  }

  /// Treats values that could not be indexed as absent. By default, they fail the aggregation.
  public IndexAggregation skipInvalid() {
    return with(next -> next.setSkipInvalid(true));
  }

  private IndexAggregation measure(GroupMeasure.Function function, String field, double percent) {
    return with(next ->
        next.addMeasuresBuilder().setFunction(function).setField(field).setPercent(percent));
  }

  private IndexAggregation with(Consumer<AggregateRequest.Builder> change) {
    var next = request.toBuilder();
    change.accept(next);
    return new IndexAggregation(next.build());
  }
}

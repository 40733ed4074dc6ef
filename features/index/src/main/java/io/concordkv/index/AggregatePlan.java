package io.concordkv.index;

import io.concordkv.proto.v1.AggregateRequest;
import io.concordkv.proto.v1.FieldGrouping;
import io.concordkv.proto.v1.GroupMeasure;
import io.concordkv.proto.v1.IndexField;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;

/// A checked aggregation: its groupings, and the fields that it measures.
final class AggregatePlan {
  private static final int MAX_GROUPINGS = 4;
  private static final int MAX_MEASURES = 32;
  static final int MAX_GROUPS = 100_000;
  static final String TOO_MANY_GROUPS = "it has more than 100,000 groups";

  /// Estimated memory of a group with its message, and of each value and summary in it.
  private static final int GROUP_BYTES = 240;

  private static final int PART_BYTES = 160;

  final ZoneId zone;
  final List<GroupAxis> axes;
  final List<GroupMeasure> measures;
  final List<IndexSchema.Column> measured = new ArrayList<>();

  /// The position in `measured` for each measure; -1 for the count of keys.
  private final List<Integer> sources = new ArrayList<>();

  private final BitSet sketched = new BitSet();

  /// The numbers of one group.
  static final class Totals {
    long keys;
    final List<ValueSummary> summaries = new ArrayList<>(0);
  }

  AggregatePlan(IndexSchema schema, AggregateRequest request) {
    if (request.getByCount() > MAX_GROUPINGS || request.getMeasuresCount() > MAX_MEASURES) {
      throw IndexSchema.badQuery("it may have at most 4 groupings and 32 measures");
    }
    zone =
        FieldTime.zone(
            Stream.concat(
                    Stream.of(request.getQuery().getTimeZone()),
                    request.getByList().stream().map(FieldGrouping::getTimeZone))
                .filter(name -> !name.isEmpty())
                .findFirst()
                .orElse(""));
    axes = request.getByList().stream().map(each -> new GroupAxis(schema, each, zone)).toList();
    measures =
        request.getMeasuresCount() == 0
            ? List.of(GroupMeasure.getDefaultInstance())
            : request.getMeasuresList();
    if (Math.abs((long) request.getOrderBy()) > measures.size()) {
      throw IndexSchema.badQuery("order_by names no measure: they are counted from 1");
    }
    measures.forEach(each -> sources.add(source(schema, each)));
  }

  private int source(IndexSchema schema, GroupMeasure measure) {
    var function = measure.getFunction();
    if (function == GroupMeasure.Function.COUNT && measure.getField().isEmpty()) {
      return -1;
    }
    if (function == GroupMeasure.Function.UNRECOGNIZED
        || !(measure.getPercent() >= 0 && measure.getPercent() <= 100)) {
      throw IndexSchema.badQuery(
          "a measure needs a known function, and a percentile is from 0 to 100");
    }
    boolean percentile = function == GroupMeasure.Function.PERCENTILE;
    // One percent of a time since 1970 is half a year.
    var column =
        percentile
            ? schema.column(measure.getField(), "a percentile", IndexField.Type.NUMBER)
            : schema.column(
                measure.getField(), "a measure", IndexField.Type.NUMBER, IndexField.Type.TIME);
    if (!measured.contains(column)) {
      measured.add(column);
    }
    if (percentile) {
      sketched.set(measured.indexOf(column));
    }
    return measured.indexOf(column);
  }

  /// Empty totals for one group more than `groups`.
  Totals newGroup(int groups, QueryAllowance allowance) {
    if (groups == MAX_GROUPS) {
      throw IndexSchema.badQuery(
          TOO_MANY_GROUPS + ": set a limit, use wider intervals, or add a condition");
    }
    allowance.reserve(
        GROUP_BYTES + (long) PART_BYTES * (axes.size() + measured.size()) + 64L * measures.size());
    var totals = new Totals();
    for (int i = 0; i < measured.size(); i++) {
      totals.summaries.add(new ValueSummary(sketched.get(i), allowance));
    }
    return totals;
  }

  /// A `BigDecimal` if it is exact, otherwise a `Double`.
  Number value(Totals totals, int measure) {
    int source = sources.get(measure);
    return source < 0
        ? Double.valueOf((double) totals.keys)
        : totals.summaries.get(source).value(measures.get(measure));
  }

  /// Refuses to combine fields of an array of objects: the index does not know which values belong
  /// together.
  ///
  /// @param array the set of the columns in such an array of a matching key
  void checkArray(long array) {
    IndexSchema.Column grouped = null;
    for (int i = 0; i < axes.size() + measured.size(); i++) {
      var column = i < axes.size() ? axes.get(i).column() : measured.get(i - axes.size());
      if ((array & column.bit()) == 0) {
        continue;
      }
      if (grouped != null) {
        throw IndexSchema.badQuery(
            "%s and %s are in an array of objects, whose values an index cannot pair. Store each object under its own key, or group by a field outside of the array"
                .formatted(IndexSchema.quoted(grouped.path()), IndexSchema.quoted(column.path())));
      }
      grouped = i < axes.size() ? column : null;
    }
  }
}

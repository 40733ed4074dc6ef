package io.concordkv.index;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.proto.v1.AggregateRequest;
import io.concordkv.proto.v1.AggregateResponse;
import io.concordkv.proto.v1.AggregateRow;
import io.concordkv.proto.v1.ShardQueryResponse;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Merges the groups of all shards. It orders and cuts them last, so the top groups are exact.
public final class MergedGroups {
  private static final int CELL_BYTES = 160;

  /// Larger results are no sums of 64-bit integers, and get no digits.
  private static final double MAX_EXACT = 1e30;

  private final AggregateRequest request;
  private final AggregatePlan plan;
  private final QueryAllowance allowance;
  private final SortedMap<List<ByteString>, AggregatePlan.Totals> groups =
      new TreeMap<>((first, second) -> OrderedBytes.compare(first, second, _ -> false));

  /// The best rows of the slices that have ended.
  private List<Row> best = List.of();

  private long endedGroups;

  private record Row(List<ByteString> group, List<Number> values) {}

  public MergedGroups(IndexSchema schema, AggregateRequest request, QueryAllowance allowance) {
    this.request = request;
    this.allowance = allowance;
    plan = new AggregatePlan(schema, request);
    if (plan.axes.isEmpty()) {
      groups.put(List.of(), newGroup(List.of()));
    }
  }

  private AggregatePlan.Totals newGroup(List<ByteString> values) {
    // Each value also becomes a string.
    allowance.reserve(3 * values.stream().mapToLong(ByteString::size).sum());
    return plan.newGroup(groups.size(), allowance);
  }

  public void add(ShardQueryResponse answer) throws IOException {
    for (var group : answer.getGroupsList()) {
      var totals = groups.computeIfAbsent(group.getValuesList(), this::newGroup);
      totals.keys += group.getKeys();
      for (int i = 0; i < group.getSummariesCount(); i++) {
        totals.summaries.get(i).add(group.getSummaries(i));
      }
    }
  }

  /// Whether a query that failed with this message may succeed in slices of its groups.
  public static boolean needsSlices(AggregateRequest request, String failure) {
    return request.getByCount() > 0
        && request.getLimit() > 0
        && request.getLimit() <= AggregatePlan.MAX_GROUPS
        && Stream.of(
                AggregatePlan.TOO_MANY_GROUPS,
                QueryAllowance.TOO_LARGE,
                ErrorCode.MEMORY_LIMIT.message(),
                ErrorCode.TOO_MANY_REQUESTS.message())
            .anyMatch(failure::contains);
  }

  /// Takes the best rows of the previous slices, whose memory may then be released.
  public void continueAfter(MergedGroups previous) {
    best = previous.ordered();
    endedGroups = previous.endedGroups + previous.groups.size();
    for (var row : best) {
      allowance.reserve(
          3 * row.group.stream().mapToLong(ByteString::size).sum()
              + (long) CELL_BYTES * (1 + row.group.size() + row.values.size()));
    }
  }

  private List<Row> ordered() {
    var own =
        groups.entrySet().stream()
            .map(each ->
                new Row(
                    each.getKey(),
                    IntStream.range(0, plan.measures.size())
                        .mapToObj(at -> plan.value(each.getValue(), at))
                        .toList()));
    return Stream.concat(best.stream(), own)
        .sorted(this::compare)
        .limit(request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE)
        .toList();
  }

  private int compare(Row first, Row second) {
    int order = 0;
    if (request.getOrderBy() != 0) {
      int sign = Integer.signum(request.getOrderBy());
      var left = first.values.get(Math.abs(request.getOrderBy()) - 1);
      var right = second.values.get(Math.abs(request.getOrderBy()) - 1);
      // NaN is last with either sign.
      order =
          left instanceof BigDecimal one && right instanceof BigDecimal other
              ? sign * one.compareTo(other)
              : Double.compare(sign * left.doubleValue(), sign * right.doubleValue());
    }
    return order != 0 ? order : OrderedBytes.compare(first.group, second.group, _ -> false);
  }

  public AggregateResponse rows() {
    return AggregateResponse.newBuilder()
        .setGroups(endedGroups + groups.size())
        .addAllRows(ordered().stream().map(each -> row(each.group, each.values)).toList())
        .build();
  }

  private AggregateRow row(List<ByteString> values, List<Number> numbers) {
    var row = AggregateRow.newBuilder();
    for (int i = 0; i < values.size(); i++) {
      var value = AggregateRow.GroupValue.newBuilder();
      row.addGroup(
          values.get(i).isEmpty()
              ? value.setMissing(true)
              : value.setText(plan.axes.get(i).name(values.get(i))));
    }
    for (int i = 0; i < plan.measures.size(); i++) {
      double near = numbers.get(i).doubleValue();
      row.addValues(near);
      if (numbers.get(i) instanceof BigDecimal exact
          && Math.abs(near) < MAX_EXACT
          && (OrderedNumbers.isLarge(near)
              || (Math.abs(near) >= 1 && BigDecimal.valueOf(near).compareTo(exact) != 0))) {
        allowance.reserve(CELL_BYTES);
        row.putExact(i, exact.stripTrailingZeros().toPlainString());
      }
    }
    return row.build();
  }
}

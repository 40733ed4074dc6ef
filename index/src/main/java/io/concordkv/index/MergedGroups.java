package io.concordkv.index;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.AggregateRequest;
import io.concordkv.proto.v1.AggregateResponse;
import io.concordkv.proto.v1.AggregateRow;
import io.concordkv.proto.v1.ShardQueryResponse;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// Merges the groups of all shards. It orders and cuts them last, so the top groups are exact.
public final class MergedGroups {
  private final AggregateRequest request;
  private final AggregatePlan plan;
  private final QueryAllowance allowance;
  private final SortedMap<List<ByteString>, AggregatePlan.Totals> groups =
      new TreeMap<>((first, second) -> OrderedBytes.compare(first, second, _ -> false));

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

  public AggregateResponse rows() {
    var rows = groups.entrySet().stream().map(each -> row(each.getKey(), each.getValue()));
    int order = request.getOrderBy();
    if (order != 0) {
      // NaN is last with either sign.
      rows =
          rows.sorted(
              Comparator.comparingDouble(
                  row -> Integer.signum(order) * row.getValues(Math.abs(order) - 1)));
    }
    return AggregateResponse.newBuilder()
        .setGroups(groups.size())
        .addAllRows(
            rows.limit(request.getLimit() > 0 ? request.getLimit() : groups.size()).toList())
        .build();
  }

  private AggregateRow row(List<ByteString> values, AggregatePlan.Totals totals) {
    var row = AggregateRow.newBuilder();
    for (int i = 0; i < values.size(); i++) {
      var value = AggregateRow.GroupValue.newBuilder();
      row.addGroup(
          values.get(i).isEmpty()
              ? value.setMissing(true)
              : value.setText(plan.axes.get(i).name(values.get(i))));
    }
    for (int i = 0; i < plan.measures.size(); i++) {
      row.addValues(plan.value(totals, i));
    }
    return row.build();
  }
}

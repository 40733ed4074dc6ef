package io.concordkv.edge.wire;

import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.RangeQuery.SortOrder;
import io.concordkv.mvcc.RangeQuery.SortTarget;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/// The queries that `RangeStream` refuses, as in etcd.
public final class StreamedRanges {
  private static final Status SORTED =
      Status.UNIMPLEMENTED.withDescription("RangeStream does not support custom sort orders");
  private static final Status FILTERED =
      Status.UNIMPLEMENTED.withDescription("RangeStream does not support revision filters");

  private StreamedRanges() {}

  /// Returns the status for a query that no stream can serve, or null if one can.
  public static @Nullable Status refusal(RangeQuery query) {
    if (sorted(query)) {
      return SORTED;
    }
    return query.filters() ? FILTERED : null;
  }

  private static boolean sorted(RangeQuery query) {
    return query.order() == SortOrder.DESCEND
        || (query.order() == SortOrder.ASCEND && query.target() != SortTarget.KEY);
  }
}

package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.series.points.SortedPoints;
import io.grpc.StatusException;
import java.util.List;
import java.util.function.Predicate;

/// Reads points for one call, in the layout of its keyspace. Series are given by the keys of their
/// names. The methods block.
interface PointReader {
  /// Announces the next calls of [#points], which have the same times.
  void prefetch(List<Bytes> names, long fromMillis, long lastMillis) throws StatusException;

  /// Passes the points from `fromMillis` to `lastMillis` to `receiver`, until that returns false.
  void points(Bytes name, long fromMillis, long lastMillis, Predicate<SortedPoints> receiver)
      throws StatusException;

  /// The keys that must be deleted together with a name.
  List<Span> dependents(Bytes name);
}

package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The keys of one shard, without a check of permissions. The methods block.
interface SeriesStore {
  /// The size from which operations go into another commit.
  int COMMIT_BYTES = 512 << 10;

  /// Estimated size of an operation without its value.
  int OPERATION_BYTES = 256;

  /// Reads the local replica, which may be behind.
  Result.Ranged read(RangeQuery query);

  Result.Committed commit(Operation.GuardedCommit commit);

  /// A number that changes when a snapshot or a copy replaces the keys, perhaps by older ones.
  default long era() {
    return 0;
  }

  /// Reads several queries in their order from the local replica, which may lag.
  default List<Result.Ranged> readAll(List<RangeQuery> queries) {
    return queries.stream().map(this::read).toList();
  }

  /// Commits points that are stored already. Without room it fails with `NO_SPACE`, but raises no
  /// alarm.
  default Result.Committed rewrite(Operation.GuardedCommit commit) {
    return commit(commit);
  }

  /// The size from which the operations of [#rewrite] go into another commit.
  default int rewriteBytes() {
    return COMMIT_BYTES;
  }

  /// Reads the first keys of a span, without values.
  default Result.Ranged keys(Span span, int limit) {
    return read(keysOf(span, limit));
  }

  static RangeQuery keysOf(Span span, int limit) {
    return new RangeQuery(
        span,
        limit,
        0,
        RangeQuery.SortOrder.NONE,
        RangeQuery.SortTarget.KEY,
        true,
        false,
        0,
        0,
        0,
        0,
        0);
  }

  /// The revision of the last change of the first key in a response, or 0 if there is no key.
  static long modRevision(Result.Ranged found) {
    return found.pairs().isEmpty() ? 0 : found.pairs().getFirst().modRevision();
  }

  default @Nullable KeyValue first(Span span) {
    var found = read(RangeQuery.of(span).limit(1)).pairs();
    return found.isEmpty() ? null : found.getFirst();
  }

  static Operation put(Bytes key, Bytes value) {
    return new Operation.Put(key, value, 0, false, false, false);
  }

  static Operation delete(Span span) {
    return new Operation.DeleteRange(span, false);
  }

  /// The condition that a key was last changed at `revision`, or does not exist if that is 0.
  static Compare changedAt(Bytes key, long revision) {
    return new Compare(
        Span.of(key), Compare.Target.MOD, Compare.Result.EQUAL, revision, Bytes.EMPTY);
  }

  static Compare fewerKeys(Span span, long than) {
    return new Compare(span, Compare.Target.COUNT, Compare.Result.LESS, than, Bytes.EMPTY);
  }

  static Operation.GuardedCommit guarded(List<Operation> operations, Compare... conditions) {
    return new Operation.GuardedCommit(List.of(conditions), operations, List.of());
  }
}

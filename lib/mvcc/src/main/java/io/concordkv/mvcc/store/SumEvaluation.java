package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.CommitObstacle;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.index.LiveEntry;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Computes the [Addition]s of a commit from the current values of their keys.
record SumEvaluation(ResidentKeyspace keyspace, BatchReads reads) {
  /// Whether a value is short enough to be an integer. Longer ones are never loaded.
  static boolean mayBeInteger(LiveEntry entry) {
    return entry.valueBytes() <= Addition.MAX_TEXT_BYTES;
  }

  /// Returns null if the sum exists and is within its bounds.
  ///
  /// @param condition the index of the add among the conditions
  @Nullable CommitObstacle obstacle(Addition add, int condition) {
    var error = add.error(value(add.key()));
    if (error == ErrorCode.OUT_OF_BOUNDS) {
      return new CommitObstacle.FalseCondition(condition);
    }
    return error == null ? null : new CommitObstacle.Failure(error);
  }

  /// Replaces each add of a commit without an obstacle by the put of its sum.
  Operation.GuardedCommit withSums(Operation.GuardedCommit commit) {
    var sums = new HashMap<Bytes, Bytes>();
    for (var condition : commit.compares()) {
      var add = Addition.of(condition);
      if (add != null) {
        long sum = Objects.requireNonNull(value(add.key())) + add.delta();
        sums.put(add.key(), Bytes.of(Long.toString(sum)));
      }
    }
    return new Operation.GuardedCommit(
        commit.compares().stream().filter(each -> Addition.of(each) == null).toList(),
        commit.success().stream()
            .map(each -> each instanceof Operation.Put put ? with(put, sums.get(put.key())) : each)
            .toList(),
        List.of());
  }

  /// @param sum the result of the add, or null if the put belongs to no add
  private Operation.Put with(Operation.Put put, @Nullable Bytes sum) {
    if (sum == null) {
      return put;
    }
    return keyspace.live.find(put.key()) == null
        ? new Operation.Put(put.key(), sum, put.lease(), false, false, put.ignoreLease())
        : new Operation.Put(put.key(), sum, 0, false, false, true);
  }

  /// Returns 0 for a missing key, and null if its value is no integer.
  private @Nullable Long value(Bytes key) {
    var entry = keyspace.live.find(key);
    if (entry == null) {
      return 0L;
    }
    return mayBeInteger(entry) ? Addition.parse(reads.value(entry)) : null;
  }
}

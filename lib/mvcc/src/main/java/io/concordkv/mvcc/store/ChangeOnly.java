package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.List;

/// Removes the reads of a mutation that only its response needs. A member that has no client to
/// respond applies the reduced mutation. It reaches the same state without the time and memory for
/// the response.
public final class ChangeOnly {
  private ChangeOnly() {}

  /// Returns a mutation with the same effect as `mutation`, which is rejected in the same cases.
  public static Mutation of(Mutation mutation) {
    return switch (mutation) {
      case Operation.Put put -> put(put);
      case Operation.DeleteRange delete -> delete(delete);
      case Operation.GuardedCommit commit -> commit(commit);
      case Mutation.Compact _, Mutation.GrantLease _, Mutation.RevokeLease _ -> mutation;
    };
  }

  private static Operation.Put put(Operation.Put put) {
    return put.previous()
        ? new Operation.Put(
            put.key(), put.value(), put.lease(), false, put.ignoreValue(), put.ignoreLease())
        : put;
  }

  private static Operation.DeleteRange delete(Operation.DeleteRange delete) {
    return delete.previous() ? new Operation.DeleteRange(delete.span(), false) : delete;
  }

  private static Operation.GuardedCommit commit(Operation.GuardedCommit commit) {
    return new Operation.GuardedCommit(
        commit.compares(), changes(commit.success()), changes(commit.failure()));
  }

  private static List<Operation> changes(List<Operation> operations) {
    var changes = new ArrayList<Operation>(operations.size());
    for (var operation : operations) {
      switch (operation) {
        case Operation.Range range -> {
          // An unreadable revision rejects the whole commit.
          if (range.query().revision() > 0) {
            changes.add(new Operation.Range(nothing(range.query().revision())));
          }
        }
        case Operation.Put put -> changes.add(put(put));
        case Operation.DeleteRange delete -> changes.add(delete(delete));
        case Operation.GuardedCommit commit -> changes.add(commit(commit));
      }
    }
    return changes;
  }

  private static RangeQuery nothing(long revision) {
    return RangeQuery.of(Span.of(Bytes.EMPTY)).at(revision);
  }
}

package io.concordkv.mvcc;

import io.concordkv.base.Bytes;
import java.util.List;

/// An operation in a branch of a guarded commit.
public sealed interface Operation {
  record Range(RangeQuery query) implements Operation {}

  /// @param ignoreValue keep the current value; fails if the key does not exist
  /// @param ignoreLease keep the current lease; fails if the key does not exist
  record Put(
      Bytes key,
      Bytes value,
      long lease,
      boolean previous,
      boolean ignoreValue,
      boolean ignoreLease)
      implements Operation, Mutation {}

  record DeleteRange(Span span, boolean previous) implements Operation, Mutation {}

  /// Runs `success` if all of `compares` hold, otherwise `failure`. All changes have the same
  /// revision.
  record GuardedCommit(List<Compare> compares, List<Operation> success, List<Operation> failure)
      implements Operation, Mutation {
    public GuardedCommit {
      compares = List.copyOf(compares);
      success = List.copyOf(success);
      failure = List.copyOf(failure);
    }
  }
}

package io.concordkv.mvcc;

import io.concordkv.base.ErrorCode;

/// The reason why a guarded commit cannot apply its first branch.
public sealed interface CommitObstacle {
  /// @param condition the index of the first false condition
  record FalseCondition(int condition) implements CommitObstacle {}

  /// The conditions hold, but an operation would fail.
  record Failure(ErrorCode code) implements CommitObstacle {}
}

package io.concordkv.mvcc;

import io.concordkv.base.ErrorCode;

/// The outcome of one mutation. Only a rejected mutation changed nothing.
public sealed interface Outcome {
  record Done(Result result) implements Outcome {}

  record Rejected(ErrorCode code) implements Outcome {}

  /// The mutation was applied, but its response exceeds [MvccOptions#maxChangeAnswerBytes()].
  record Unanswered() implements Outcome {}
}

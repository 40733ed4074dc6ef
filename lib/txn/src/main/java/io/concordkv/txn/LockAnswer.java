package io.concordkv.txn;

import io.concordkv.base.ErrorCode;

/// The response to an [InteractiveLock].
public sealed interface LockAnswer {
  /// All keys are locked.
  record Granted() implements LockAnswer {}

  /// @param detail the transaction or limit that prevented it
  record Refused(ErrorCode code, String detail) implements LockAnswer {}

  /// This node does not lead the shard. Ask the next leader.
  record Moved() implements LockAnswer {}
}

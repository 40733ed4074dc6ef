package io.concordkv.node.transaction;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Addition;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.txn.AttemptResult;
import io.concordkv.txn.CommitAttempt;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The results of an attempt that its coordinator takes from the stored idempotency keys.
record StoredResults(StoredTransactions state, CommitAttempt attempt) {
  /// The age of an attempt lacks its waits in queues, which end with the deadline of its call.
  static final long AGE_MARGIN_MILLIS = 15_000;

  /// Returns the result of a resent attempt that must not enter the log, because its key may be
  /// dropped by the time it is applied, or its outcome has no room. Returns null if the log
  /// decides.
  ///
  /// @param term the term of the leader
  @Nullable AttemptResult early(long term, long nowNanos) {
    boolean expired = attempt.ageMillis() >= CommitAttempt.EXPIRED_AGE_MILLIS;
    boolean full = !state.outcomes().acceptsResends();
    if (!attempt.resent() || !(expired || full || state.dropsOutcomes())) {
      return null;
    }
    var committed = state.outcome(attempt.idempotencyKey());
    if (committed != null && state.isReused(attempt.idempotencyKey())) {
      return new AttemptResult.Refused(ErrorCode.IDEMPOTENCY_KEY_REUSED);
    } else if (committed != null) {
      return committed ? new AttemptResult.Committed(List.of()) : new AttemptResult.Failed(0, -1);
    } else if (state.appliedTerm() != term) {
      // Any number of earlier entries may still come.
      return new AttemptResult.Interrupted();
    } else if (expired) {
      return new AttemptResult.Refused(ErrorCode.OUTCOME_FORGOTTEN);
    } else if (full) {
      return new AttemptResult.Refused(ErrorCode.TIMEOUT);
    }
    long windowMillis = state.outcomeWindowNanos(nowNanos) / 1_000_000;
    return attempt.ageMillis() + AGE_MARGIN_MILLIS <= windowMillis
        ? null
        : new AttemptResult.Refused(ErrorCode.TIMEOUT);
  }

  /// Adds the new value of a single add, or the result of an earlier run of a block.
  AttemptResult complete(AttemptResult result) {
    if (result.equals(new AttemptResult.Refused(ErrorCode.ALREADY_COMMITTED))) {
      var earlier = state.blockResult(attempt.idempotencyKey());
      return earlier.isEmpty() ? result : new AttemptResult.Repeated(earlier);
    }
    var part = attempt.last().content();
    var sum =
        result instanceof AttemptResult.Committed
                && Addition.isAlone(part.compares(), part.success())
            ? state.sum(attempt.idempotencyKey())
            : null;
    return sum == null ? result : new AttemptResult.Added(sum);
  }
}

package io.concordkv.node.transaction;

import io.concordkv.txn.CommitAttempt;

/// The time for which a gateway waits for an attempt. As a retransmission timeout, it follows the
/// measured times: a slow cluster would otherwise repeat all its work, and get slower still.
final class AttemptTimes {
  /// The limit is this multiple of the usual duration.
  private static final int PATIENCE = 4;

  /// The weight of the average against a new duration.
  private static final int SMOOTHING = 8;

  private final long roundTripNanos;

  /// The moving average of first attempts, which wait for no lock.
  private long averageNanos;

  AttemptTimes(long roundTripNanos) {
    this.roundTripNanos = roundTripNanos;
  }

  long limitNanos(CommitAttempt attempt) {
    long measured = PATIENCE * averageNanos * (attempt.waits() ? attempt.parts().size() : 1);
    return Math.max(attempt.usualNanos(roundTripNanos), measured);
  }

  /// A first attempt has ended after `nanos`, or was given up.
  void ended(long nanos) {
    averageNanos += (nanos - averageNanos) / SMOOTHING;
  }
}

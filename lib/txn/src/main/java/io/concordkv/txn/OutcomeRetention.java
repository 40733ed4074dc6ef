package io.concordkv.txn;

import java.util.ArrayDeque;

/// The age of idempotency keys, measured by the leader's clock. A new leader starts the time again.
final class OutcomeRetention {
  static final long RETENTION_NANOS = 15 * 60 * 1_000_000_000L;
  private static final long PERIOD_NANOS = 60 * 1_000_000_000L;

  private final TransactionState state;

  /// The applied index once a minute, oldest first.
  private final ArrayDeque<Sample> samples = new ArrayDeque<>();

  private record Sample(long nanos, long index) {}

  OutcomeRetention(TransactionState state) {
    this.state = state;
  }

  /// The index up to which the stored keys have expired, or 0 if none has.
  long expired(long nowNanos) {
    if (!state.hasOutcomes()) {
      samples.clear();
      return 0;
    }
    if (samples.isEmpty() || nowNanos - samples.getLast().nanos() >= PERIOD_NANOS) {
      samples.add(new Sample(nowNanos, state.appliedIndex()));
    }
    long index = 0;
    while (nowNanos - samples.getFirst().nanos() >= RETENTION_NANOS) {
      index = samples.remove().index();
    }
    return index;
  }
}

package io.concordkv.txn;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/// The choice of intents whose coordinator is asked for the outcome. An intent that blocks a
/// request is asked about after 50 ms, one that may block a request after 200 ms, and every other
/// one after 1 s. Most of them end sooner, and on slow members each query would add to the load.
final class IntentRecovery {
  static final long BLOCKED_NANOS = 50_000_000;
  static final long OLD_NANOS = 200_000_000;
  private static final long UNNEEDED_NANOS = 1_000_000_000;

  /// Time between two queries about the same transaction. It grows with the age of the intent, so
  /// that queries do not add to an overload.
  private static final long MIN_PERIOD_NANOS = 50_000_000;

  private static final long MAX_PERIOD_NANOS = 1_000_000_000;

  /// Maximum number of queries at a time.
  private static final int MAX_QUERIES = 1000;

  private final TransactionState state;

  private final LinkedHashMap<TransactionId, Seen> seen = new LinkedHashMap<>();

  /// See [ShardTransactions#allowRoundTrip].
  long roundTripNanos;

  /// An intent, since this leader saw it first.
  private final class Seen {
    final long sinceNanos;

    /// When to ask about it.
    long nextNanos;

    boolean asked;

    Seen(long sinceNanos) {
      this.sinceNanos = sinceNanos;
      nextNanos = sinceNanos + UNNEEDED_NANOS + 3 * roundTripNanos;
    }
  }

  IntentRecovery(TransactionState state) {
    this.state = state;
  }

  /// The intent blocks a request.
  void blocks(TransactionId transaction, long nowNanos) {
    if (state.hasIntent(transaction)) {
      var intent = seen.computeIfAbsent(transaction, _ -> new Seen(nowNanos));
      if (intent.nextNanos - nowNanos > BLOCKED_NANOS) {
        intent.nextNanos = nowNanos + BLOCKED_NANOS;
      }
    }
  }

  /// Some intent blocks a request.
  void hasten() {
    for (var intent : seen.values()) {
      if (!intent.asked) {
        intent.nextNanos =
            Math.min(intent.nextNanos, intent.sinceNanos + OLD_NANOS + 3 * roundTripNanos);
      }
    }
  }

  /// The time since this leader first saw the intent, or 0 if it has not seen it yet.
  long ageNanos(TransactionId transaction, long nowNanos) {
    var intent = seen.get(transaction);
    return intent == null ? 0 : nowNanos - intent.sinceNanos;
  }

  /// The transactions whose coordinator must be asked.
  List<TransactionId> due(long nowNanos) {
    seen.keySet().removeIf(transaction -> !state.hasIntent(transaction));
    var due = new ArrayList<TransactionId>();
    for (var transaction : state.intents()) {
      var intent = seen.computeIfAbsent(transaction, _ -> new Seen(nowNanos));
      if (due.size() < MAX_QUERIES && nowNanos - intent.nextNanos >= 0) {
        due.add(transaction);
        intent.asked = true;
        long period = Math.clamp(nowNanos - intent.sinceNanos, MIN_PERIOD_NANOS, MAX_PERIOD_NANOS);
        intent.nextNanos = nowNanos + period + 2 * roundTripNanos;
      }
    }
    return due;
  }
}

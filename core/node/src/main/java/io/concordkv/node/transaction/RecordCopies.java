package io.concordkv.node.transaction;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.intent.KeptRecords;
import io.concordkv.txn.TransactionId;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The copies of transaction records in a participant, at its leader. A copy proves the commit to
/// other participants if the coordinator is lost.
///
/// It enters the log before the writes of the transaction. It remains until the coordinator has
/// deleted its record, which it does when all participants have applied their parts.
final class RecordCopies {
  /// Time between two rounds of queries. A coordinator deletes most records sooner.
  private static final long PERIOD_NANOS = 1_000_000_000;

  /// Maximum number of queries at a time.
  private static final int MAX_QUERIES = 500;

  /// Maximum number of copies that one entry deletes.
  private static final int MAX_FORGOTTEN = 1000;

  private final LocalShard shard;
  private final int maxForgotten;
  private final int maxQueries;
  private final HeardPositions positions;
  private final Consumer<TransactionId> query;
  private final ArrayDeque<TransactionId> due = new ArrayDeque<>();
  private final LinkedHashSet<TransactionId> released = new LinkedHashSet<>();

  /// The copies at the begin of the last round.
  private List<TransactionId> seen = List.of();

  /// The start of the last round over the copies.
  private long roundNanos;

  /// @param query asks the coordinator whether it has the record
  RecordCopies(
      Env env,
      LocalShard shard,
      HeardPositions positions,
      long nowNanos,
      Consumer<TransactionId> query) {
    maxForgotten = env.limit("transaction/forgotten-copies", MAX_FORGOTTEN, 3);
    maxQueries = env.limit("transaction/copy-queries", MAX_QUERIES, 2);
    this.positions = positions;
    this.shard = shard;
    this.query = query;
    roundNanos = nowNanos;
  }

  private Set<TransactionId> stored() {
    return shard.state().copies();
  }

  boolean isIdle() {
    return stored().isEmpty();
  }

  /// Proposes the copy for a committed transaction, if it needs one.
  ///
  /// @return the reason why that was impossible; the writes must then wait
  @Nullable ErrorCode propose(TransactionId transaction) {
    return transaction.hasSeveralWriters() && !stored().contains(transaction)
        ? positions.propose(KeptRecords.entry(transaction), 0, Principal.CLUSTER, _ -> {})
        : null;
  }

  /// No participant needs the record of the transaction any more.
  void release(TransactionId transaction) {
    if (stored().contains(transaction) && released.add(transaction)) {
      if (released.size() == maxForgotten) {
        forget();
      }
    }
  }

  void time(long nowNanos) {
    if (due.isEmpty() && nowNanos - roundNanos >= PERIOD_NANOS) {
      roundNanos = nowNanos;
      seen.stream().filter(id -> stored().contains(id) && !released.contains(id)).forEach(due::add);
      seen = stored().stream().filter(id -> !released.contains(id)).toList();
      forget();
    }
    for (int i = 0; i < maxQueries && !due.isEmpty(); i++) {
      query.accept(due.remove());
    }
  }

  /// If the entry is lost, a later round releases the copies again.
  private void forget() {
    if (!released.isEmpty()) {
      var entry = new Command.Forget(List.copyOf(released), 0);
      released.clear();
      var _ = positions.propose(entry, 0, Principal.CLUSTER, _ -> {});
    }
  }
}

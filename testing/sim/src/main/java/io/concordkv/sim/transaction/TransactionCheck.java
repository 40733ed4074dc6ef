package io.concordkv.sim.transaction;

import io.concordkv.sim.transaction.ObservedTransaction.Outcome;
import io.concordkv.sim.violation.Violation;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Checks transactions over several shards against the writes in the logs of these shards. Each
/// value names the transaction that wrote it, so the order of the writes to each key is known.
///
/// Strict serializability needs one order of all committed transactions that satisfies these rules:
/// - The writes of each key are in the order of its shard.
/// - A read returns the last write before it.
/// - A transaction that ended before another one was requested comes first.
/// - A transaction whose add was out of bounds has a place, too: there its reads are current, and
///   the counter fails the add.
///
/// The search takes any transaction without an open predecessor as the next one. This finds an
/// order if there is one, since the rules form a graph.
public final class TransactionCheck {
  public static final String ATOMIC = "txn.atomic";
  public static final String STRICT = "txn.strict";
  public static final String ENDS = "txn.ends";
  public static final String IDEMPOTENT = "txn.idempotent";
  public static final String ADD_ERROR = "txn.add-error";
  public static final String LOCKS = "txn.locks";

  private static final int MAX_REPORTED = 10;

  private final TreeMap<Long, ObservedTransaction> transactions = new TreeMap<>();
  private final TreeMap<ShardKey, List<Long>> written;

  /// The committed transactions without a place in the order.
  private final TreeMap<Long, Vertex> open = new TreeMap<>();

  /// A transaction and the rules about it.
  private static final class Vertex {
    final ObservedTransaction transaction;
    final Set<Vertex> successors = new LinkedHashSet<>();
    int openPredecessors;

    Vertex(ObservedTransaction transaction) {
      this.transaction = transaction;
    }
  }

  /// @param written the numbers of the transactions that wrote each key, in order of revision
  private TransactionCheck(
      Collection<ObservedTransaction> transactions, Map<ShardKey, List<Long>> written) {
    transactions.forEach(each -> this.transactions.put(each.number(), each));
    this.written = new TreeMap<>(written);
  }

  /// Throws a [Violation] if the transactions break a rule.
  public static void check(
      Collection<ObservedTransaction> transactions, Map<ShardKey, List<Long>> written) {
    check(transactions, written, List.of());
  }

  /// Throws a [Violation] if the transactions break a rule, or if no single order of them also
  /// explains all `errors`.
  static void check(
      Collection<ObservedTransaction> transactions,
      Map<ShardKey, List<Long>> written,
      List<ObservedAddError> errors) {
    var check = new TransactionCheck(transactions, written);
    check.appliedOnce();
    check.transactions.values().forEach(check::isAtomic);
    check.hasOrder(List.of());
    if (!errors.isEmpty()) {
      check.hasOrder(errors);
    }
  }

  private void appliedOnce() {
    written.forEach((key, writers) -> {
      var seen = new TreeSet<Long>();
      for (long writer : writers) {
        Violation.unless(
            seen.add(writer),
            IDEMPOTENT,
            () -> "transaction %d wrote %s twice: %s".formatted(writer, key, writers));
        Violation.unless(
            transactions.containsKey(writer),
            ATOMIC,
            () -> "no transaction %d for the value of %s".formatted(writer, key));
      }
    });
  }

  private void isAtomic(ObservedTransaction transaction) {
    long found = transaction.writes().stream().filter(key -> wrote(transaction, key)).count();
    boolean whole = found == transaction.writes().size();
    boolean holds =
        switch (transaction.outcome()) {
          case COMMITTED -> whole;
          case FAILED -> found == 0;
          case UNKNOWN -> whole || found == 0;
        };
    Violation.unless(
        holds, ATOMIC, () -> "%d writes are in the logs: %s".formatted(found, transaction));
  }

  private boolean wrote(ObservedTransaction transaction, ShardKey key) {
    return written.getOrDefault(key, List.of()).contains(transaction.number());
  }

  private boolean isCommitted(ObservedTransaction transaction) {
    return transaction.outcome() == Outcome.COMMITTED
        || transaction.writes().stream().anyMatch(key -> wrote(transaction, key));
  }

  private void hasOrder(List<ObservedAddError> errors) {
    transactions.values().stream()
        .filter(this::isCommitted)
        .forEach(each -> open.put(each.number(), new Vertex(each)));
    errors.forEach(each -> open.put(each.transaction().number(), new Vertex(each.transaction())));
    errors.forEach(this::addBounds);
    for (var writers : written.values()) {
      for (int i = 1; i < writers.size(); i++) {
        precedes(writers.get(i - 1), writers.get(i));
      }
    }
    open.values().forEach(reader -> addReads(reader.transaction));
    while (!open.isEmpty()) {
      var next = next(errors.isEmpty() ? STRICT : ADD_ERROR);
      open.remove(next.transaction.number());
      next.successors.forEach(each -> each.openPredecessors--);
    }
  }

  /// Adds a rule between two different transactions. 0 stands for the state before the first one.
  private void precedes(long first, long second) {
    var before = open.get(first);
    var after = open.get(second);
    if (before != null && after != null && first != second && before.successors.add(after)) {
      after.openPredecessors++;
    }
  }

  /// A read follows the write that it returned, and precedes the next one.
  private void addReads(ObservedTransaction reader) {
    reader
        .reads()
        .forEach((key, writer) -> {
          var writers = written.getOrDefault(key, List.of());
          int at = writers.indexOf(writer);
          Violation.unless(
              writer == 0 || at >= 0,
              ATOMIC,
              () -> "%s was never %d, but read: %s".formatted(key, writer, reader));
          precedes(writer, reader.number());
          if (at + 1 < writers.size()) {
            precedes(reader.number(), writers.get(at + 1));
          }
        });
  }

  /// A sum is too high after `max` writers of the counter, and too low before `min - 1` of them.
  private void addBounds(ObservedAddError error) {
    var writers = written.getOrDefault(error.counter(), List.of());
    long number = error.transaction().number();
    if (error.min() < 2) {
      Violation.unless(
          error.max() <= writers.size(),
          ADD_ERROR,
          () -> "the counter never reached the bound: " + error);
      precedes(writers.get((int) error.max() - 1), number);
    } else if (error.min() - 2 < writers.size()) {
      precedes(number, writers.get((int) error.min() - 2));
    }
  }

  /// Any transaction that may come next; fails if there is none.
  private Vertex next(String check) {
    long earliestAnswer = ObservedTransaction.NEVER;
    for (var each : open.values()) {
      earliestAnswer = Math.min(earliestAnswer, each.transaction.answeredNanos());
    }
    for (var each : open.values()) {
      if (each.openPredecessors == 0 && each.transaction.calledNanos() <= earliestAnswer) {
        return each;
      }
    }
    throw new Violation(check, "no order explains these transactions: " + oldest());
  }

  /// The first transactions without a place in the order.
  private List<ObservedTransaction> oldest() {
    return open.values().stream()
        .map(each -> each.transaction)
        .sorted(Comparator.comparingLong(ObservedTransaction::answeredNanos))
        .limit(MAX_REPORTED)
        .toList();
  }
}

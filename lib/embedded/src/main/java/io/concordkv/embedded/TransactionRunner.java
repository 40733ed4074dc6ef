package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.access.LoopCalls;
import io.concordkv.embedded.lock.PendingCommit;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Begins the transactions of a store, for all its threads, and repeats those that conflict.
final class TransactionRunner {
  private final ConcordDb db;
  private final LoopCalls calls;

  /// The number of open transactions that read an older view.
  private final AtomicInteger open;

  private final int attempts;

  /// Counts the transactions in the order of their start.
  private final AtomicLong numbers = new AtomicLong(PendingCommit.NO_TRANSACTION);

  TransactionRunner(ConcordDb db, LoopCalls calls, AtomicInteger open, int attempts) {
    this.db = db;
    this.calls = calls;
    this.open = open;
    this.attempts = attempts;
  }

  /// Returns if the commit or the lock request succeeded; throws the exception for its caller if
  /// not.
  static void check(Outcome outcome) {
    switch (outcome) {
      case Outcome.Done _ -> {}
      case Outcome.Conflicted(var reason) -> throw new ConflictException(reason);
      case Outcome.Aborted(var to, var reason) -> throw new DeadlockException(to, reason);
      case Outcome.TimedOut(var reason) -> throw new LockTimeoutException(reason);
      case Outcome.Rejected(var reason) -> throw reason;
      case Outcome.WrongCodec(var reason) -> throw new IllegalArgumentException(reason);
      case Outcome.Damaged(var reason) -> throw reason;
      case Outcome.StoreClosed _ -> throw StoppedException.closed();
    }
  }

  /// The number of the next transaction.
  long number() {
    return numbers.incrementAndGet();
  }

  Transaction begin(Isolation isolation, Control control) {
    requireNonNull(isolation, "isolation");
    requireNonNull(control, "control");
    return switch (control) {
      case OPTIMISTIC -> optimistic(isolation).endWhenUnreachable();
      case PESSIMISTIC -> pessimistic(isolation, number(), new TreeSet<>()).endWhenUnreachable();
    };
  }

  private Transaction optimistic(Isolation isolation) {
    if (isolation == Isolation.READ_COMMITTED) {
      calls.ensureRunning();
      return new Transaction(db, new OptimisticControl(db, isolation, null), calls);
    }
    // Count the transaction before taking the view: then the store remembers all later commits.
    open.incrementAndGet();
    boolean begun = false;
    try {
      var transaction =
          new Transaction(
              db,
              new OptimisticControl(db, isolation, db.acquireView().readBy("transaction")),
              calls);
      begun = true;
      return transaction;
    } finally {
      if (!begun) {
        transactionEnded();
      }
    }
  }

  private Transaction pessimistic(Isolation isolation, long number, NavigableSet<Bytes> expected) {
    calls.ensureRunning();
    if (isolation == Isolation.SNAPSHOT) {
      open.incrementAndGet();
    }
    return new Transaction(db, new PessimisticControl(db, isolation, number, expected), calls);
  }

  void transactionEnded() {
    open.decrementAndGet();
  }

  /// Runs `work` in a transaction and commits it. After a conflict it runs again, as
  /// [ConcordDb#transact(Isolation, Function)] describes.
  <T extends @Nullable Object> T transact(Isolation isolation, Function<Transaction, T> work) {
    requireNonNull(isolation, "isolation");
    requireNonNull(work, "work");
    long number = number();
    var written = new TreeSet<Bytes>();
    for (int attempt = 1; ; attempt++) {
      var transaction =
          attempt == 1
              ? optimistic(isolation)
              : pessimistic(Isolation.SERIALIZABLE, number, written);
      try (transaction) {
        var result = work.apply(transaction);
        transaction.commit();
        return result;
      } catch (ConflictException conflict) {
        if (attempt >= attempts) {
          var reason =
              "%s. It was attempt %d, the last that Options.withAttempts allows"
                  .formatted(conflict.getMessage(), attempt);
          var last =
              conflict instanceof DeadlockException deadlock
                  ? new DeadlockException(deadlock.to(), reason)
                  : new ConflictException(reason);
          last.initCause(conflict);
          throw last;
        }
        written.addAll(transaction.written());
        if (conflict instanceof DeadlockException deadlock) {
          db.locks().awaitEnd(deadlock.to());
        }
      }
    }
  }
}

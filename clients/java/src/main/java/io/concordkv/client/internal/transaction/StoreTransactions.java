package io.concordkv.client.internal.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.client.transaction.Transaction;
import io.concordkv.client.transaction.TransactionPriority;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Runs the transactions of one client, which share its memory of hot keys. Programs use
/// [io.concordkv.client.ConcordClient#transact(Function)].
public final class StoreTransactions {
  /// Maximum number of runs of a block.
  public static final int MAX_RUNS = 100;

  private static final int KEY_BYTES = 16;

  private final ContendedKeys contended = new ContendedKeys();
  private final HotKeyQueues queues = new HotKeyQueues(System::nanoTime);
  private final Duration timeout;
  private final Function<String, RuntimeException> conflict;

  /// @param timeout the call timeout, which limits the waits for a turn
  /// @param conflict creates the exception after [#MAX_RUNS] conflicts
  public StoreTransactions(Duration timeout, Function<String, RuntimeException> conflict) {
    this.timeout = timeout;
    this.conflict = conflict;
  }

  /// Runs a block until its commit meets no conflict, and returns the result of that run.
  public <T extends @Nullable Object> T run(
      TransactionRoute route, TransactionPriority priority, Function<Transaction, T> block) {
    try (var locks = new ClientLocks(route, priority);
        // A transaction with locks must not wait: the holder of the turn may need them.
        var turn =
            new TransactionTurn(
                queues,
                timeout,
                route::leftMillis,
                () -> priority != TransactionPriority.HIGH && !locks.used())) {
      var store = new StoreBackend(route, locks, contended, turn);
      // Only the service `Store` has priorities, and keys for whole transactions.
      boolean spans = priority != TransactionPriority.NORMAL || route.isKeyed();
      var backend = spans ? store : new ShardBackend(route, turn);
      return repeat(new TransactionRun(route, turn, backend, store), turn, block);
    }
  }

  private <T extends @Nullable Object> T repeat(
      TransactionRun first, TransactionTurn turn, Function<Transaction, T> block) {
    var current = first;
    var reason = "";
    boolean waited = false;
    for (int run = 1; run <= MAX_RUNS; run++) {
      try {
        current.begin(waited);
        var result = block.apply(new KeyspaceTransaction(current, ""));
        if (current.commit()) {
          return result;
        }
      } catch (RuntimeException failure) {
        if (!current.isConflict(failure)) {
          throw failure;
        }
        reason = ". The last reason: " + failure.getMessage();
      } finally {
        turn.wrote(current::written);
      }
      var hotKeys = current.contended();
      current = current.next();
      waited = turn.beforeRerun(run, hotKeys);
    }
    throw conflict.apply(
        "other clients changed the keys of the transaction in each of "
            + MAX_RUNS
            + " runs, so nothing was written: use fewer contended keys, or a lock"
            + reason);
  }

  /// Returns a new idempotency key.
  public static ByteString newKey() {
    var key = new byte[KEY_BYTES];
    KeyRandom.SHARED.nextBytes(key);
    return ByteString.copyFrom(key);
  }

  /// Loaded with the first key, because the providers of the JDK delay the start of a client.
  private static final class KeyRandom {
    static final SecureRandom SHARED = new SecureRandom();
  }
}

package io.concordkv.client.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.client.kv.HotKeyQueues;
import io.concordkv.client.kv.IsolationLevel;
import io.concordkv.client.kv.OptimisticTransaction;
import io.concordkv.client.kv.TransactionEngine;
import io.concordkv.client.kv.TransactionLoop;
import io.concordkv.client.kv.TransactionRun;
import io.concordkv.client.kv.TransactionTurn;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Starts the transactions of one client, which share its memory of hot keys. Programs use
/// [io.concordkv.client.ConcordClient#transact(Function)].
public final class StoreTransactions {
  /// Maximum number of runs.
  public static final int MAX_RUNS = TransactionLoop.MAX_RUNS;

  private static final int KEY_BYTES = 16;

  private final StoreCalls calls;
  private final Function<CommitRequest, CommitResponse> commitWithoutLocks;
  private final Duration timeout;
  private final ContendedKeys contended;
  private final HotKeyQueues queues;

  public StoreTransactions(StoreCalls calls) {
    this(calls, calls::commit, Duration.ofSeconds(5));
  }

  /// @param commitWithoutLocks sends a commit that need not go to the member in its rank
  /// @param timeout the call timeout, which limits the waits for a turn
  public StoreTransactions(
      StoreCalls calls,
      Function<CommitRequest, CommitResponse> commitWithoutLocks,
      Duration timeout) {
    this(
        calls,
        commitWithoutLocks,
        timeout,
        new ContendedKeys(),
        new HotKeyQueues(System::nanoTime));
  }

  private StoreTransactions(
      StoreCalls calls,
      Function<CommitRequest, CommitResponse> commitWithoutLocks,
      Duration timeout,
      ContendedKeys contended,
      HotKeyQueues queues) {
    this.contended = contended;
    this.queues = queues;
    this.timeout = timeout;
    this.calls = calls;
    this.commitWithoutLocks = commitWithoutLocks;
  }

  /// Returns a view with other calls. It has the same memory of hot keys.
  public StoreTransactions with(
      StoreCalls calls, Function<CommitRequest, CommitResponse> commitWithoutLocks) {
    return new StoreTransactions(calls, commitWithoutLocks, timeout, contended, queues);
  }

  /// Returns the result of the run that was committed.
  ///
  /// @param conflict creates the exception after [#MAX_RUNS] conflicts
  public <T extends @Nullable Object> T run(
      TransactionIsolation isolation,
      Function<ClientTransaction, T> block,
      Function<String, RuntimeException> conflict) {
    return run(isolation, TransactionPriority.NORMAL, block, conflict);
  }

  /// As [#run(TransactionIsolation, Function, Function)], with a priority.
  public <T extends @Nullable Object> T run(
      TransactionIsolation isolation,
      TransactionPriority priority,
      Function<ClientTransaction, T> block,
      Function<String, RuntimeException> conflict) {
    var level =
        isolation == TransactionIsolation.READ_COMMITTED
            ? IsolationLevel.READ_COMMITTED
            : IsolationLevel.SERIALIZABLE;
    return execute(null, level, priority, run -> block.apply(new ClientTransaction(run)), conflict);
  }

  /// Runs a block that uses `route` as long as it stays in one shard.
  public <T extends @Nullable Object> T run(
      TransactionLoop.Route route,
      IsolationLevel level,
      TransactionPriority priority,
      Function<OptimisticTransaction, T> block,
      Function<String, RuntimeException> conflict) {
    return execute(route, level, priority, TransactionEngine.optimistic(block), conflict);
  }

  private <T extends @Nullable Object> T execute(
      TransactionLoop.@Nullable Route route,
      IsolationLevel level,
      TransactionPriority priority,
      Function<TransactionRun, T> block,
      Function<String, RuntimeException> conflict) {
    LongSupplier leftMillis = route == null ? () -> Long.MAX_VALUE : route::leftMillis;
    try (var locks = new ClientLocks(calls, commitWithoutLocks, priority);
        // A transaction with locks must not wait: the holder of the turn may need them.
        var turn =
            new TransactionTurn(
                queues,
                timeout,
                leftMillis,
                () -> priority != TransactionPriority.HIGH && !locks.used())) {
      boolean checksReads = level != IsolationLevel.READ_COMMITTED;
      var store = new StoreBackend(calls, checksReads, locks, contended, turn);
      // Only the service `Store` has priorities, and keys for whole transactions.
      boolean spans = priority != TransactionPriority.NORMAL || (route != null && route.isKeyed());
      return new TransactionEngine(level, route, turn, conflict).run(store, spans, block);
    }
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

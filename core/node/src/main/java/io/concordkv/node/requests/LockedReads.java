package io.concordkv.node.requests;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Timer;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.intent.StoredTransactions;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Linearizable reads that wait for pending writes of transactions. Such a transaction may have
/// committed, so a read without its writes could be stale.
///
/// A read runs as soon as no pending write meets it in the local state. It runs before any later
/// entry is applied, so that the next transaction does not overtake it. A read that waits for
/// longer than 100 ms asks the leader to hold back later transactions ([ReadBarriers]).
final class LockedReads {
  private static final Duration TICK = Duration.ofMillis(10);

  /// Time before the first message to the leader about a read, and between two, since any may be
  /// lost. Most locks end sooner, and a barrier ends attempts to commit.
  private static final long REPEAT_NANOS = 100_000_000;

  /// Maximum number of reads about which the leader hears at a time, the oldest ones.
  private static final int MAX_BARRIERS = 1000;

  private final NodeConfig config;
  private final Env env;
  private final LinkedHashSet<Waiting> waiting = new LinkedHashSet<>();
  private final StoredTransactions transactions;

  /// The number of the last waiting read.
  private long numbers;

  /// The timer of the next tick, or null while no read waits.
  private @Nullable Timer timer;

  /// A waiting read; compared by identity.
  private final class Waiting {
    final BooleanSupplier locked;
    final Supplier<List<Span>> spans;
    final Reply<?> request;
    final Runnable read;
    final long number = ++numbers;
    final long startMillis = env.clock().wall().toEpochMilli();
    final long startNanos = env.clock().nanos();

    /// When the leader hears of the read next.
    long nextNanos = startNanos + REPEAT_NANOS;

    Waiting(BooleanSupplier locked, Supplier<List<Span>> spans, Reply<?> request, Runnable read) {
      this.locked = locked;
      this.spans = spans;
      this.request = request;
      this.read = read;
    }
  }

  LockedReads(NodeConfig config, Env env, StoredTransactions transactions) {
    this.config = config;
    this.env = env;
    this.transactions = transactions;
    transactions.observeReleases(this::release);
  }

  /// Runs `read` as soon as `locked` is false, or fails `request` at its deadline.
  ///
  /// @param spans returns the keys of the read
  void await(BooleanSupplier locked, Supplier<List<Span>> spans, Reply<?> request, Runnable read) {
    if (!locked.getAsBoolean()) {
      read.run();
    } else if (waiting.size() >= config.maxPending()) {
      request.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    } else {
      var each = new Waiting(locked, spans, request, read);
      waiting.add(each);
      request.whenCancelled(() -> fail(each, ErrorCode.CANCELED));
      transactions.hasten();
      startTimer();
    }
  }

  private void startTimer() {
    if (timer == null && !waiting.isEmpty()) {
      timer = env.loop().after(TICK, this::tick);
    }
  }

  private void tick() {
    timer = null;
    long now = env.clock().nanos();
    for (var each :
        waiting.stream().limit(env.limit("transaction/barriers", MAX_BARRIERS, 2)).toList()) {
      if (now - each.nextNanos >= 0) {
        each.nextNanos = now + REPEAT_NANOS;
        transactions.barriers().request(each.number, each.startMillis, each.spans.get());
      }
    }
    startTimer();
  }

  private void release() {
    for (var each : List.copyOf(waiting)) {
      if (!each.locked.getAsBoolean() && waiting.remove(each)) {
        each.read.run();
      }
    }
  }

  void sweep() {
    long now = env.clock().nanos();
    for (var each : List.copyOf(waiting)) {
      if (now - each.startNanos < config.requestTimeout().toNanos()) {
        return;
      }
      fail(each, ErrorCode.LOCK_TIMEOUT);
    }
  }

  void close() {
    List.copyOf(waiting).forEach(each -> fail(each, ErrorCode.STOPPED));
  }

  private void fail(Waiting each, ErrorCode code) {
    if (waiting.remove(each)) {
      each.request.failed(new ConcordException(code));
    }
  }
}

package io.concordkv.txn;

import io.concordkv.base.retry.Backoff;
import io.concordkv.txn.TransactionOutput.Answer;
import io.concordkv.txn.TransactionOutput.Propose;
import io.concordkv.txn.TransactionOutput.Send;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/// The coordinator of two-phase commits: the leader of the last shard of each transaction, in one
/// term.
///
/// The steps of a transaction:
/// 1. It sends `prepare` to the participants. Each locks its keys and votes.
/// 2. When all have voted for the commit, it proposes one `decide` entry with its own part. The
///    application of this entry is the commit point, and the client gets its response.
/// 3. It sends `resolve` to the participants until all have confirmed it.
/// 4. It deletes the transaction record with a `forget` entry.
///
/// An attempt that waits for locks takes them in the order of the shards. If the coordinator's
/// shard is not the last one in that order, it reserves its own keys between two votes.
///
/// Invariants:
/// - Before step 2 everything is in memory only: the loss of the leadership aborts the transaction.
/// - After the proposal of `decide` only the log decides, never a timer.
/// - The record remains until each participant has applied the outcome.
final class TransactionCoordinator {
  /// The first pause before a `resolve` message is repeated. Each further one is twice as long,
  /// because a slow participant logs every late copy.
  private static final Backoff RESOLVE_BACKOFF =
      new Backoff(Duration.ofMillis(400), Duration.ofMillis(1600));

  /// Maximum number of transactions in one `forget` entry.
  private static final int MAX_FORGOTTEN = 1000;

  /// Time for which records wait for others, so that one entry deletes many. The next decision then
  /// takes this entry along, so that both need one sync.
  static final long FORGET_NANOS = 100_000_000;

  /// Time for which a due `forget` entry waits for a decision.
  private static final long FORGET_ALONE_NANOS = 900_000_000;

  /// Limit of a wait for locks that may be out of order, and so part of a cycle.
  private static final long UNORDERED_WAIT_NANOS = 50_000_000;

  private final long shard;
  private final long term;
  private final TransactionState state;
  private final LockQueue locks;
  private final Consumer<TransactionOutput> out;
  private final LinkedHashMap<TransactionId, Running> running = new LinkedHashMap<>();
  private final LinkedHashMap<TransactionId, Resolving> resolving = new LinkedHashMap<>();

  /// Transactions whose participants have all resolved, until `forget` is applied.
  private final ArrayDeque<TransactionId> resolved = new ArrayDeque<>();

  /// Whether a step that deletes finished transactions is in the log. At most one is.
  private boolean forgetting;

  /// When the next `forget` entry is due, or 0 if its period has not begun.
  private long forgetNanos;

  /// The number in the last transaction id of this term.
  private long number;

  /// See [ShardTransactions#allowRoundTrip].
  long roundTripNanos;

  /// See [ShardTransactions#orderBy].
  ToIntFunction<CommitAttempt> ownPlace = _ -> -1;

  private static final class Running {
    final CommitAttempt attempt;
    final long endNanos;

    /// The number of participants before the coordinator in the order of the shards; -1: unknown.
    final int place;

    /// The shards that have voted for the commit, with their revisions.
    final TreeMap<Long, Long> votes = new TreeMap<>();

    /// The number of participants that were asked.
    int asked;

    boolean deciding;

    /// The reason for a decision to abort.
    @Nullable AttemptResult failure;

    Running(CommitAttempt attempt, long endNanos, int place) {
      this.place = place;
      this.attempt = attempt;
      this.endNanos = endNanos;
    }
  }

  private static final class Resolving {
    final TreeSet<Long> participants;
    long nextNanos;
    int sent;

    Resolving(List<Long> participants, long nextNanos) {
      this.participants = new TreeSet<>(participants);
      this.nextNanos = nextNanos;
    }
  }

  /// @param locks the queue of this shard, in which a decision waits like a preparation
  TransactionCoordinator(
      long shard,
      long term,
      TransactionState state,
      LockQueue locks,
      Consumer<TransactionOutput> out) {
    this.state = state;
    this.shard = shard;
    this.term = term;
    this.locks = locks;
    this.out = out;
  }

  /// The number of transactions without a result.
  int size() {
    return running.size();
  }

  /// Whether the outcome of the transaction is open.
  boolean isRunning(TransactionId transaction) {
    return running.containsKey(transaction);
  }

  boolean isIdle() {
    return running.isEmpty() && resolving.isEmpty();
  }

  /// @param limitNanos the time for which the gateway waits. The votes get 80 % of it
  TransactionId begin(CommitAttempt attempt, long limitNanos, long nowNanos) {
    var id = nextId(attempt);
    int others = attempt.others().size();
    boolean moved = others > 0 && attempt.waits() && attempt.hasChosenKey();
    var started =
        new Running(
            attempt, nowNanos + limitNanos / 5 * 4, moved ? ownPlace.applyAsInt(attempt) : others);
    running.put(id, started);
    if (others == 0) {
      decide(id, started, null, nowNanos);
    } else if (attempt.waits()) {
      lockNext(id, started, nowNanos);
    } else {
      for (int i = 0; i < others; i++) {
        askNext(id, started, nowNanos);
      }
    }
    return id;
  }

  private void lockNext(TransactionId id, Running transaction, long nowNanos) {
    if (transaction.asked == transaction.place) {
      locks.reserve(
          decision(id, transaction),
          transaction.attempt.rank(),
          transaction.endNanos,
          nowNanos,
          reservedNanos -> askNext(id, transaction, reservedNanos));
    } else {
      askNext(id, transaction, nowNanos);
    }
  }

  private TransactionId nextId(CommitAttempt attempt) {
    long writers =
        attempt.others().stream().filter(part -> !part.content().success().isEmpty()).count();
    var id = new TransactionId(shard, term, ++number);
    return id.hasSeveralWriters() == (writers > 1) ? id : new TransactionId(shard, term, ++number);
  }

  private void askNext(TransactionId id, Running transaction, long nowNanos) {
    var attempt = transaction.attempt;
    var part = attempt.others().get(transaction.asked++);
    // The vote must arrive before the attempt ends.
    long waitNanos = (transaction.endNanos - nowNanos) / 5 * 4;
    long waitMillis = attempt.waits() ? Math.max(1, waitNanos / 1_000_000) : 0;
    out.accept(
        new Send(
            part.shard(), new TransactionMessage.Prepare(id, attempt.rank(), waitMillis, part)));
  }

  void voted(TransactionMessage.Vote vote, long nowNanos) {
    var id = vote.transaction();
    var transaction = running.get(id);
    if (transaction == null || transaction.deciding) {
      return;
    }
    switch (vote.result()) {
      case StepResult.Done(var revision) -> {
        if (transaction.votes.putIfAbsent(vote.shard(), revision) != null) {
          return;
        }
        if (transaction.votes.size() == transaction.attempt.others().size()) {
          decide(id, transaction, null, nowNanos);
        } else if (transaction.attempt.waits()) {
          lockNext(id, transaction, nowNanos);
        }
      }
      case StepResult.Failed(var condition) ->
          fail(id, transaction, new AttemptResult.Failed(vote.shard(), condition), nowNanos);
      case StepResult.Refused(var code) ->
          fail(id, transaction, new AttemptResult.Refused(code), nowNanos);
      case StepResult.Locked _ -> abort(id, transaction, new AttemptResult.Again());
      case StepResult.Moved _, StepResult.Unknown _, StepResult.CommittedEarlier _ ->
          abort(id, transaction, new AttemptResult.Interrupted());
    }
  }

  /// An earlier attempt may still commit, or may be the cause of the failure. Only an entry in the
  /// log can exclude this.
  private void fail(TransactionId id, Running transaction, AttemptResult failure, long nowNanos) {
    if (transaction.attempt.resent() || transaction.attempt.hasChosenKey()) {
      decide(id, transaction, failure, nowNanos);
    } else {
      abort(id, transaction, failure);
    }
  }

  /// @param failure the reason to abort, or null to commit if the coordinator's own part has no
  ///   conflict
  private void decide(
      TransactionId id, Running transaction, @Nullable AttemptResult failure, long nowNanos) {
    transaction.deciding = true;
    transaction.failure = failure;
    var attempt = transaction.attempt;
    var entry = decision(id, transaction);
    if (failure == null) {
      long endNanos = attempt.waits() ? transaction.endNanos : nowNanos;
      if (transaction.place != attempt.others().size()) {
        endNanos = nowNanos + Math.min(endNanos - nowNanos, UNORDERED_WAIT_NANOS);
      }
      locks.add(entry, attempt.rank(), attempt.last(), endNanos, nowNanos);
    } else {
      locks.release(id, attempt.rank());
      out.accept(new Propose(entry));
    }
    forget(nowNanos, 0);
  }

  private static TransactionEntry.Decide decision(TransactionId id, Running transaction) {
    var attempt = transaction.attempt;
    return new TransactionEntry.Decide(
        id,
        attempt.others().stream().map(TransactionPart::shard).toList(),
        attempt.idempotencyKey(),
        attempt.resent(),
        transaction.failure != null,
        attempt.last());
  }

  private void abort(TransactionId id, Running transaction, AttemptResult result) {
    running.remove(id);
    locks.release(id, transaction.attempt.rank());
    out.accept(new Answer(id, result));
    for (var part : transaction.attempt.others().subList(0, transaction.asked)) {
      out.accept(new Send(part.shard(), new TransactionMessage.Resolve(id, false)));
    }
  }

  /// The `decide` entry of a transaction was applied, or will never be.
  void decided(TransactionId id, StepResult result, long nowNanos) {
    var transaction = running.get(id);
    if (transaction == null) {
      return;
    }
    switch (result) {
      case StepResult.Done(var revision) -> {
        running.remove(id);
        out.accept(new Answer(id, committed(transaction, revision)));
        resolve(id, transaction.attempt.others().stream().map(TransactionPart::shard).toList());
        send(id, nowNanos);
      }
      case StepResult.CommittedEarlier _ ->
          abort(id, transaction, new AttemptResult.Committed(List.of()));
      case StepResult.Failed(var condition) -> {
        var failure = transaction.failure;
        long failed = condition < 0 ? 0 : shard;
        abort(
            id,
            transaction,
            failure == null ? new AttemptResult.Failed(failed, condition) : failure);
      }
      case StepResult.Refused(var code) -> abort(id, transaction, new AttemptResult.Refused(code));
      case StepResult.Locked _ -> abort(id, transaction, new AttemptResult.Again());
      case StepResult.Moved _ -> abort(id, transaction, new AttemptResult.Interrupted());
      case StepResult.Unknown _ -> {
        running.remove(id);
        out.accept(new Answer(id, new AttemptResult.Unknown()));
      }
    }
  }

  /// All participants had their locks when the decision was applied, so the revisions belong
  /// together.
  private AttemptResult committed(Running transaction, long revision) {
    var attempt = transaction.attempt;
    if (attempt.parts().stream().anyMatch(part -> !part.content().success().isEmpty())) {
      return new AttemptResult.Committed(List.of());
    }
    transaction.votes.put(shard, revision);
    return new AttemptResult.Committed(
        transaction.votes.entrySet().stream()
            .map(vote -> new AttemptResult.ShardRevision(vote.getKey(), vote.getValue()))
            .toList());
  }

  /// Follows a committed transaction until all participants have resolved it. Does nothing if it
  /// does so already.
  void resolve(TransactionId id, List<Long> participants) {
    if (!participants.isEmpty()) {
      resolving.putIfAbsent(id, new Resolving(participants, Long.MIN_VALUE));
    }
  }

  private void send(TransactionId id, long nowNanos) {
    var transaction = resolving.get(id);
    if (transaction != null) {
      long pause = RESOLVE_BACKOFF.pause(transaction.sent++).toNanos();
      transaction.nextNanos = nowNanos + pause + 2 * roundTripNanos;
      var outcome = new TransactionMessage.Resolve(id, true, state.revision(id));
      for (long participant : transaction.participants) {
        out.accept(new Send(participant, outcome));
      }
    }
  }

  /// The participants of a committed transaction that have not confirmed it in this term.
  List<Long> unresolved(TransactionId id, List<Long> participants) {
    var transaction = resolving.get(id);
    return transaction == null ? participants : List.copyOf(transaction.participants);
  }

  /// A participant has applied its part, or no longer exists.
  void resolved(TransactionId id, long participant) {
    var transaction = resolving.get(id);
    if (transaction != null
        && transaction.participants.remove(participant)
        && transaction.participants.isEmpty()) {
      resolved.add(id);
    }
  }

  /// Ends attempts without all votes, repeats messages, and deletes old records.
  ///
  /// @param keysUpTo the index up to which idempotency keys have expired, or 0 if none has
  void time(long nowNanos, long keysUpTo) {
    for (var id : List.copyOf(running.keySet())) {
      var transaction = running.get(id);
      if (transaction != null && !transaction.deciding && nowNanos - transaction.endNanos >= 0) {
        abort(id, transaction, new AttemptResult.Interrupted());
      }
    }
    for (var each : resolving.entrySet()) {
      long next = each.getValue().nextNanos;
      if (next == Long.MIN_VALUE || nowNanos - next >= 0) {
        send(each.getKey(), nowNanos);
      }
    }
    if (!resolved.isEmpty() && forgetNanos == 0) {
      forgetNanos = nowNanos + FORGET_NANOS;
    }
    forget(nowNanos - FORGET_ALONE_NANOS, keysUpTo);
  }

  /// Proposes the deletion of records if it was due at `dueNanos`.
  private void forget(long dueNanos, long keysUpTo) {
    boolean due = !resolved.isEmpty() && forgetNanos != 0 && dueNanos - forgetNanos >= 0;
    if (!forgetting && (due || resolved.size() >= MAX_FORGOTTEN || keysUpTo > 0)) {
      forgetting = true;
      forgetNanos = 0;
      var oldest = resolved.stream().limit(MAX_FORGOTTEN).toList();
      out.accept(new Propose(new TransactionEntry.Forget(oldest, keysUpTo)));
    }
  }

  /// A `forget` entry was applied, or will never be.
  void forgotten(TransactionEntry.Forget entry, StepResult result) {
    forgetting = false;
    if (result instanceof StepResult.Done) {
      resolved.removeAll(entry.transactions());
      entry.transactions().forEach(resolving::remove);
    }
  }

  /// This node lost the leadership.
  void end() {
    for (var each : new LinkedHashMap<>(running).entrySet()) {
      var id = each.getKey();
      var transaction = each.getValue();
      if (transaction.deciding) {
        running.remove(id);
        out.accept(new Answer(id, new AttemptResult.Unknown()));
      } else {
        // No other node can decide this transaction.
        abort(id, transaction, new AttemptResult.Interrupted());
      }
    }
  }
}

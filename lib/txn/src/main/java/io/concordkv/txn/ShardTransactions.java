package io.concordkv.txn;

import io.concordkv.txn.TransactionMessage.Prepare;
import io.concordkv.txn.TransactionMessage.Resolve;
import io.concordkv.txn.TransactionMessage.Resolved;
import io.concordkv.txn.TransactionMessage.StatusQuery;
import io.concordkv.txn.TransactionMessage.StatusReply;
import io.concordkv.txn.TransactionMessage.Vote;
import io.concordkv.txn.TransactionOutput.Propose;
import io.concordkv.txn.TransactionOutput.Send;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/// The transactions of a shard, as its leader sees them in one term. The leader is the coordinator
/// of the transactions whose last part is here, and a participant of the others.
///
/// It is a pure state machine. Each input may add outputs, which the caller takes with [#outputs]
/// and performs in order. A new leadership needs a new object.
///
/// The outcome of a transaction that nobody waits for is not urgent. The leader keeps it for up to
/// [#POSTPONED_NANOS] and proposes it together with the next entry, so both need one sync.
///
/// Recovery: an intent without a message from its coordinator leads to a status query. A leader
/// responds to such a query only after it has applied an entry of its own term. It then knows every
/// committed transaction of its predecessors. So *no record* means *aborted*, for ever.
public class ShardTransactions {
  /// Maximum number of transactions that a coordinator decides at a time.
  public static final int MAX_RUNNING = 10_000;

  /// Time for which an outcome waits for another entry.
  public static final long POSTPONED_NANOS = 2_000_000;

  /// Time for which outcomes are urgent after a request has waited for one.
  private static final long URGENT_NANOS = 20_000_000;

  private final long shard;
  private final long term;
  private final TransactionState state;
  private final TransactionCoordinator coordinator;
  private final LockQueue queue;
  private final HeldLocks held = new HeldLocks();
  private final InteractiveLocks locks;
  private final IntentRecovery recovery;
  private final OutcomeRetention retention;
  private final List<TransactionOutput> outputs = new ArrayList<>();

  /// The proposed `resolve` entries, without their revisions. The value tells whether the
  /// coordinator waits for a confirmation.
  private final LinkedHashMap<Resolve, Boolean> resolving = new LinkedHashMap<>();

  /// The last `resolving` entries, which are not proposed yet. They come before any other entry.
  private final List<Resolve> postponed = new ArrayList<>();

  /// When a request without a transaction last waited for an intent, or null if that is long ago.
  private @Nullable Long blockedNanos;

  /// The value of [TransactionState#excludedChanges] at the time of the latest input.
  private long excludedChanges;

  /// Whether the records of earlier leaders are taken over.
  private boolean recovered;

  /// The time of the latest input.
  private long nowNanos;

  /// @param term the term in which this node leads
  /// @param deadlocks for interactive locks. Commits alone cannot wait for each other
  public ShardTransactions(long shard, long term, TransactionState state, DeadlockRule deadlocks) {
    this.shard = shard;
    this.term = term;
    this.state = state;
    queue = new LockQueue(state, held, this::isEnding, this::propose, this::end);
    locks =
        new InteractiveLocks(
            shard,
            deadlocks,
            held,
            (rank, part) -> queue.isCommitting(rank, part, this::isResolving),
            outputs::add);
    coordinator = new TransactionCoordinator(shard, term, state, queue, this::put);
    excludedChanges = state.excludedChanges();
    recovery = new IntentRecovery(state);
    retention = new OutcomeRetention(state);
  }

  /// Extends the waits for other shards, for slow links. Call it before the first input.
  public final void allowRoundTrip(long nanos) {
    coordinator.roundTripNanos = nanos;
    recovery.roundTripNanos = nanos;
  }

  /// Lets attempts with a chosen key take their locks in the order of the shards. Call it before
  /// the first input.
  ///
  /// @param ownPlace returns the number of an attempt's parts that come before the coordinator's in
  ///   that order; -1: unknown
  public final void orderBy(ToIntFunction<CommitAttempt> ownPlace) {
    coordinator.ownPlace = ownPlace;
  }

  /// Takes the outputs of all inputs since the last call.
  public final List<TransactionOutput> outputs() {
    if (outputs.isEmpty()) {
      return List.of();
    }
    var taken = List.copyOf(outputs);
    outputs.clear();
    return taken;
  }

  /// Whether there is nothing to do until the next message or attempt.
  public final boolean isIdle() {
    return coordinator.isIdle()
        && queue.isEmpty()
        && locks.isEmpty()
        && resolving.isEmpty()
        && state.intents().isEmpty()
        && state.records().isEmpty();
  }

  /// Whether another attempt can begin.
  public final boolean accepts() {
    return coordinator.size() < MAX_RUNNING;
  }

  /// Begins an attempt. Its result follows as an output.
  public final TransactionId begin(CommitAttempt attempt, long nowNanos) {
    return begin(attempt, attempt.usualNanos(coordinator.roundTripNanos) / 1_000_000, nowNanos);
  }

  /// Begins an attempt for a gateway that waits at most `limitMillis`. Its result follows as an
  /// output.
  public final TransactionId begin(CommitAttempt attempt, long limitMillis, long nowNanos) {
    this.nowNanos = nowNanos;
    return coordinator.begin(attempt, limitMillis * 1_000_000, nowNanos);
  }

  /// Whether the votes for an attempt need a shorter time limit than usual, because its gateway
  /// waits only for `limitMillis`.
  public static boolean isShort(CommitAttempt attempt, long limitMillis) {
    return limitMillis < attempt.usualNanos(0) / 1_000_000;
  }

  /// A read on a replica of the shard waits for pending writes. A barrier without spans only tells
  /// that outcomes are urgent.
  public final void await(ReadBarrier barrier, long nowNanos) {
    this.nowNanos = nowNanos;
    blockedNanos = nowNanos;
    proposePostponed();
    if (!barrier.spans().isEmpty()) {
      queue.add(barrier, nowNanos);
    }
  }

  /// Locks keys for a transaction before its commit. The response follows as an output.
  public final void lock(InteractiveLock request, long nowNanos) {
    this.nowNanos = nowNanos;
    proposePostponed();
    locks.add(request, nowNanos);
  }

  /// The client of a transaction with locks is alive.
  public final void keepLocks(TransactionRank rank, long nowNanos) {
    locks.keep(rank, nowNanos);
  }

  public final void releaseLocks(TransactionRank rank, long nowNanos) {
    this.nowNanos = nowNanos;
    locks.release(rank, nowNanos);
    queue.retry(nowNanos);
  }

  /// Continues a search for a deadlock whose target waits here.
  public final void search(LockProbe probe, long nowNanos) {
    locks.follow(probe, nowNanos);
  }

  /// Ends a transaction that waits here in a deadlock.
  public final void abortLock(TransactionRank rank, String reason, long nowNanos) {
    locks.abort(rank, reason, nowNanos);
  }

  /// The transactions that have locked keys before their commit, at most `limit`.
  public final List<LockHolder> lockHolders(int limit, long nowNanos) {
    return held.owners().stream().limit(limit).map(owner -> owner.describe(nowNanos)).toList();
  }

  /// Whether this leader knows the outcome of all transactions of earlier leaders.
  private boolean isReady() {
    return state.appliedTerm() == term;
  }

  /// Handles a message from the leader of another shard.
  public void receive(TransactionMessage message, long nowNanos) {
    this.nowNanos = nowNanos;
    var id = message.transaction();
    switch (message) {
      case Prepare(_, var rank, var waitMillis, var part) ->
          queue.add(
              new TransactionEntry.Prepare(id, rank, part),
              rank,
              part,
              nowNanos + waitMillis * 1_000_000,
              nowNanos);
      case Vote vote -> coordinator.voted(vote, nowNanos);
      case Resolve resolve -> resolve(resolve);
      case Resolved(_, var participant) -> coordinator.resolved(id, participant);
      case StatusQuery(_, var participant) -> {
        if (isReady() && id.term() <= term && !coordinator.isRunning(id)) {
          boolean committed = state.participants(id) != null;
          outputs.add(new Send(participant, new StatusReply(id, committed, state.revision(id))));
        }
      }
      case StatusReply(_, var committed, var revision) -> {
        if (state.hasIntent(id)) {
          proposeResolve(new Resolve(id, committed, revision), false);
        }
      }
    }
  }

  /// A commit always goes through the log: an earlier leader may have proposed a `prepare` entry
  /// that this one has not applied yet.
  private void resolve(Resolve resolve) {
    var id = resolve.transaction();
    if (resolve.committed()) {
      proposeResolve(resolve, true);
    } else {
      queue.remove(id, nowNanos);
      if (state.hasIntent(id) || queue.hasProposed(id)) {
        proposeResolve(resolve, false);
      }
    }
  }

  /// @param confirm whether the coordinator waits for a confirmation
  private void proposeResolve(Resolve resolve, boolean confirm) {
    var outcome = new Resolve(resolve.transaction(), resolve.committed());
    boolean wanted = confirm || Boolean.TRUE.equals(resolving.get(outcome));
    if (resolving.put(outcome, wanted) == null) {
      postponed.add(resolve);
      if (isUrgent()) {
        proposePostponed();
        // Waiting entries can follow at once.
        queue.retry(nowNanos);
      }
      releaseLocks(resolve);
    }
  }

  /// A committed transaction no longer needs its locks. The next one gets them before the outcome
  /// is applied.
  private void releaseLocks(Resolve resolve) {
    var rank = resolve.committed() ? state.rank(resolve.transaction()) : null;
    if (rank != null) {
      held.remove(rank);
    }
    locks.retry(nowNanos);
  }

  /// Whether a request may wait for the end of an intent.
  private boolean isUrgent() {
    return isBlocking() || !locks.isEmpty() || queue.hasWaiting();
  }

  /// Whether intents have just excluded a read or a write without a transaction. Such a request
  /// needs a moment without an intent.
  private boolean isBlocking() {
    if (excludedChanges != state.excludedChanges()) {
      excludedChanges = state.excludedChanges();
      blockedNanos = nowNanos;
    }
    if (blockedNanos != null && nowNanos - blockedNanos >= URGENT_NANOS) {
      blockedNanos = null;
    }
    return blockedNanos != null;
  }

  /// Whether the end of the transaction's intent comes before the next proposed entry in the log.
  private boolean isEnding(TransactionId id) {
    return isResolving(id) && !isBlocking();
  }

  /// Whether the outcome of the transaction is known here, and not yet applied.
  private boolean isResolving(TransactionId id) {
    return resolving.containsKey(new Resolve(id, true))
        || resolving.containsKey(new Resolve(id, false));
  }

  /// Whether outcomes wait for another entry. Call [#proposePostponed] after [#POSTPONED_NANOS].
  public final boolean hasPostponed() {
    return !postponed.isEmpty();
  }

  /// Proposes the outcomes that wait for another entry.
  public final void proposePostponed() {
    for (var resolve : postponed) {
      var entry =
          new TransactionEntry.Resolve(
              resolve.transaction(), resolve.committed(), resolve.revision());
      outputs.add(new Propose(entry));
    }
    postponed.clear();
  }

  private void propose(TransactionEntry entry) {
    put(new Propose(entry));
  }

  private void put(TransactionOutput output) {
    if (output instanceof Propose) {
      proposePostponed();
    }
    outputs.add(output);
  }

  /// An entry was applied here, or could not be proposed.
  ///
  /// @param result [StepResult.Unknown]: the node lost the leadership first
  public final void applied(TransactionEntry entry, StepResult result, long nowNanos) {
    this.nowNanos = nowNanos;
    switch (entry) {
      case TransactionEntry.Prepare(var id, _, _) -> queue.applied(id, result, nowNanos);
      case TransactionEntry.Decide decide -> {
        if (decide.abort()) {
          coordinator.decided(decide.transaction(), result, nowNanos);
        } else {
          queue.applied(decide.transaction(), result, nowNanos);
        }
      }
      case TransactionEntry.Resolve(var id, var committed, _) -> {
        var confirm = resolving.remove(new Resolve(id, committed));
        if (Boolean.TRUE.equals(confirm) && result instanceof StepResult.Done) {
          outputs.add(new Send(id.shard(), new Resolved(id, shard)));
        }
      }
      case TransactionEntry.Forget forget -> coordinator.forgotten(forget, result);
    }
    locks.retry(nowNanos);
    queue.retry(nowNanos);
  }

  private void end(TransactionEntry.OfTransaction entry, StepResult result) {
    var id = entry.transaction();
    if (entry instanceof TransactionEntry.Decide) {
      coordinator.decided(id, result, nowNanos);
    } else {
      outputs.add(new Send(id.shard(), new Vote(id, shard, result)));
    }
  }

  /// An intent of the transaction blocks a read or a write.
  public final void blocks(TransactionId transaction, long nowNanos) {
    blockedNanos = nowNanos;
    proposePostponed();
    recovery.blocks(transaction, nowNanos);
  }

  /// The time since this leader saw the intent of a transaction first.
  public final long ageNanos(TransactionId transaction, long nowNanos) {
    return recovery.ageNanos(transaction, nowNanos);
  }

  /// `participant` no longer exists, so it has nothing to resolve.
  public final void dropped(TransactionId transaction, long participant) {
    coordinator.resolved(transaction, participant);
  }

  /// The `participants` of a committed transaction that may still have to apply their parts.
  public final List<Long> unresolved(TransactionId transaction, List<Long> participants) {
    return coordinator.unresolved(transaction, participants);
  }

  /// Does what time requires. Call it every 10 ms while this is not idle.
  public void time(long nowNanos) {
    this.nowNanos = nowNanos;
    proposePostponed();
    if (isReady()) {
      if (!recovered) {
        recovered = true;
        for (var id : state.records()) {
          coordinator.resolve(id, Objects.requireNonNull(state.participants(id)));
        }
      }
      for (var holder : queue.holders()) {
        recovery.blocks(holder, nowNanos);
      }
      for (var id : recovery.due(nowNanos)) {
        outputs.add(new Send(id.shard(), new StatusQuery(id, shard)));
      }
      if (isBlocking()) {
        recovery.hasten();
      }
    }
    locks.time(nowNanos);
    queue.retry(nowNanos);
    coordinator.time(nowNanos, isReady() ? retention.expired(nowNanos) : 0);
  }

  /// This node lost the leadership. Take the last outputs afterwards.
  public final void end() {
    locks.end();
    coordinator.end();
  }
}

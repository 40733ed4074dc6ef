package io.concordkv.embedded.lock;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.embedded.lock.LockOwner.Abort;
import io.concordkv.embedded.lock.LockOwner.Wait;
import io.concordkv.storage.engine.KeyRange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Grants locks on keys and ranges, and resolves deadlocks. It uses no time and no threads. The
/// outcome for an owner that has to wait comes from [#poll()].
///
/// A request passes these steps:
///
/// 1. If the owner already holds the lock, the request succeeds.
/// 2. The request is granted if it conflicts with no lock of another owner and with no earlier
///    request. So requests are granted first in, first out, and none waits forever.
/// 3. One exception: a request overtakes earlier requests of owners that already wait for this
///    owner, directly or through others. To queue behind them would be a deadlock. Without this, a
///    transaction could not write a key that it has read while another one waits to write it.
/// 4. Otherwise the request waits. If its owner holds locks, the [DeadlockPolicy] decides whether a
///    transaction has to abort.
/// 5. When an owner releases its locks or stops waiting, the next requests are granted in order.
///
/// Invariants:
///
/// - An owner waits for one request at a time.
/// - The owners that a request waits for are known when it arrives. A later request overtakes it
///   only if it already waits for that owner. So only a new request can close a cycle, and only if
///   its owner holds locks.
/// - An abort always hits the younger of two transactions, which keeps its age when it runs again.
final class LockTable {
  /// The end of a wait, or the abort of a transaction.
  sealed interface Event {
    LockOwner owner();

    record Granted(LockOwner owner) implements Event {}

    record Aborted(LockOwner owner, Abort abort) implements Event {}
  }

  private static final String LIMITS_ADVICE = ". LockOptions.withLimits sets the maximum";

  private final DeadlockPolicy policy;
  private final int maxPerTransaction;
  private final int maxTotal;
  private final LockIndex index = new LockIndex();

  /// By ticket, in the order of arrival.
  private final TreeMap<Long, Wait> waiting = new TreeMap<>();

  /// Waiting requests that overtook others.
  private final List<Wait> overtakers = new ArrayList<>();

  private final ArrayDeque<Event> events = new ArrayDeque<>();
  private final WaitGraph graph = new WaitGraph(waiting.values(), this::blockers);

  /// The number of requests so far, which orders the waiting ones.
  private long tickets;

  /// @param maxPerTransaction the number of locks that one transaction can hold
  /// @param maxTotal the number of locks that all transactions together can hold
  LockTable(DeadlockPolicy policy, int maxPerTransaction, int maxTotal) {
    this.policy = policy;
    this.maxPerTransaction = maxPerTransaction;
    this.maxTotal = maxTotal;
  }

  /// Whether no locks are held or requested.
  boolean isEmpty() {
    return index.locks() == 0 && waiting.isEmpty();
  }

  /// The next event, in order; null if there is none.
  @Nullable Event poll() {
    return events.poll();
  }

  /// Whether an owner without locks could write `key` now.
  boolean isFree(Bytes key) {
    return !index.anyConflictingHolder(null, LockMode.EXCLUSIVE, key, _ -> true)
        && !index.anyConflictingWaiter(LockMode.EXCLUSIVE, key, _ -> true);
  }

  /// Whether an owner without locks could write all keys in `range` now.
  boolean isFree(KeyRange range) {
    var scope = LockScope.range(LockMode.EXCLUSIVE, range);
    return !index.anyConflictingHolder(null, scope, _ -> true)
        && !index.anyConflictingWaiter(scope, _ -> true);
  }

  /// Requests a lock. Returns true if it is granted at once. Otherwise an event reports the end of
  /// the wait, possibly before this returns. Throws a [ConcordException] if there are too many
  /// locks.
  boolean request(LockOwner owner, LockScope scope) {
    Check.that(owner.wait == null, "an owner waits for one request at a time");
    Check.that(
        owner.abort == null && !owner.committing, "only an active transaction requests locks");
    if (owner.covers(scope)) {
      return true;
    }
    checkLimits(owner, scope);
    var wait = new Wait(owner, scope, ++tickets);
    overtakeOwnWaiters(wait);
    if (isFree(wait)) {
      index.grant(owner, scope);
      return true;
    }
    enqueue(wait);
    if (owner.isTransaction() && owner.locks() > 0) {
      switch (policy) {
        case DETECT -> detect(owner);
        case WAIT_DIE -> waitOrDie(wait);
        case WOUND_WAIT -> woundOrWait(wait);
      }
    }
    return false;
  }

  /// `owner` requests no more locks and ends soon. From now on others wait for it, whatever the
  /// policy.
  void startCommit(LockOwner owner) {
    Check.that(owner.wait == null && owner.abort == null, "only an active transaction commits");
    owner.committing = true;
  }

  /// Withdraws the waiting request of `owner`, which keeps its locks.
  void cancel(LockOwner owner) {
    var next = new TreeMap<Long, Wait>();
    var wait = owner.wait;
    if (wait != null) {
      dequeue(wait);
      index.collectWaiters(wait.scope, next);
      grant(next);
    }
  }

  /// `owner` has ended: releases its locks and withdraws its request.
  void release(LockOwner owner) {
    grant(releaseAll(owner));
  }

  /// The owners that `owner` waits for: first the holders, then those with earlier requests. May
  /// contain duplicates.
  List<LockOwner> blockers(LockOwner owner) {
    var found = new ArrayList<LockOwner>();
    var wait = owner.wait;
    if (wait != null) {
      boolean _ =
          index.anyConflictingHolder(
              owner,
              wait.scope,
              other -> {
                found.add(other);
                return false;
              });
      boolean _ =
          index.anyConflictingWaiter(
              wait.scope,
              other -> {
                if (other.isBefore(wait)) {
                  found.add(other.owner);
                }
                return false;
              });
    }
    return found;
  }

  private void checkLimits(LockOwner owner, LockScope scope) {
    if (!owner.isTransaction()) {
      return;
    }
    if (owner.locks() >= maxPerTransaction) {
      throw new ConcordException(
          ErrorCode.TOO_MANY_OPERATIONS,
          owner
              + " holds the maximum of "
              + maxPerTransaction
              + " locks and requests "
              + scope
              + LIMITS_ADVICE);
    }
    if (index.locks() >= maxTotal) {
      throw new ConcordException(
          ErrorCode.TOO_MANY_OPERATIONS,
          "all transactions together hold the maximum of "
              + maxTotal
              + " locks, and "
              + owner
              + " requests "
              + scope
              + LIMITS_ADVICE);
    }
  }

  /// Lets the request overtake those of owners that already wait for its owner.
  private void overtakeOwnWaiters(Wait wait) {
    var owner = wait.owner;
    if (owner.locks() == 0 || !index.anyConflictingWaiter(wait.scope, _ -> true)) {
      return;
    }
    graph.findWaitersFor(owner);
    boolean _ =
        index.anyConflictingWaiter(
            wait.scope,
            earlier -> {
              if (graph.isFound(earlier.owner) && !wait.overtaken.contains(earlier)) {
                wait.overtaken.add(earlier);
              }
              return false;
            });
  }

  private void enqueue(Wait wait) {
    wait.owner.wait = wait;
    waiting.put(wait.ticket, wait);
    index.add(wait);
    if (!wait.overtaken.isEmpty()) {
      overtakers.add(wait);
    }
  }

  private void dequeue(Wait wait) {
    wait.over = true;
    wait.owner.wait = null;
    waiting.remove(wait.ticket);
    index.remove(wait);
    overtakers.remove(wait);
  }

  private boolean isFree(Wait wait) {
    return !index.anyConflictingHolder(wait.owner, wait.scope, _ -> true)
        && !index.anyConflictingWaiter(wait.scope, other -> other != wait && other.isBefore(wait));
  }

  /// Releases all locks of `owner`. Returns the requests that may be granted now.
  private SortedMap<Long, Wait> releaseAll(LockOwner owner) {
    var next = new TreeMap<Long, Wait>();
    var wait = owner.wait;
    if (wait != null) {
      dequeue(wait);
      index.collectWaiters(wait.scope, next);
    }
    index.releaseAll(owner, next);
    return next;
  }

  /// Grants the free requests among those in `next` and those that overtook others, in the order of
  /// arrival.
  private void grant(SortedMap<Long, Wait> next) {
    overtakers.forEach(wait -> next.put(wait.ticket, wait));
    for (var wait : next.values()) {
      if (!wait.over && isFree(wait)) {
        dequeue(wait);
        index.grant(wait.owner, wait.scope);
        events.add(new Event.Granted(wait.owner));
      }
    }
  }

  private void abort(LockOwner loser, LockOwner to, String reason) {
    var loss = new Abort(to.number, reason);
    var next = releaseAll(loser);
    loser.abort = loss;
    events.add(new Event.Aborted(loser, loss));
    grant(next);
  }

  private void detect(LockOwner owner) {
    for (var cycle = findCycle(owner); cycle != null; cycle = findCycle(owner)) {
      var loser = owner;
      var winner = owner;
      for (var member : cycle) {
        if (member.isTransaction()) {
          loser = member.number > loser.number ? member : loser;
          winner = member.number < winner.number ? member : winner;
        }
      }
      Check.that(loser != winner, "a transaction does not wait for itself");
      abort(loser, winner, describe(cycle) + ": " + loser + " is the youngest and aborts");
    }
  }

  /// A cycle of waits that starts with `owner`: each member waits for the next, and the last for
  /// `owner`. Null if there is none.
  private @Nullable List<LockOwner> findCycle(LockOwner owner) {
    graph.findWaitersFor(owner);
    for (var blocker : blockers(owner)) {
      if (graph.isFound(blocker)) {
        var cycle = new ArrayList<LockOwner>();
        cycle.add(owner);
        cycle.add(blocker);
        cycle.addAll(graph.path(blocker));
        return cycle;
      }
    }
    return null;
  }

  private static String describe(List<LockOwner> cycle) {
    var text = new StringBuilder("deadlock: ");
    for (int i = 0; i < cycle.size(); i++) {
      var member = cycle.get(i);
      var wait = Objects.requireNonNull(member.wait, "every member of a cycle waits");
      text.append(i == 0 ? "" : "; ").append(member).append(" waits for ").append(wait.scope);
      text.append(" behind ").append(cycle.get((i + 1) % cycle.size()));
    }
    return text.toString();
  }

  private void waitOrDie(Wait wait) {
    var owner = wait.owner;
    var older = graph.findBlocker(owner, other -> other.number < owner.number && !other.committing);
    if (older != null) {
      abort(owner, older, owner + " does not wait for " + wait.scope + ": " + older + " is older");
    }
  }

  /// One at a time: a younger transaction that only waits behind an aborted one does not have to
  /// abort.
  private void woundOrWait(Wait wait) {
    var owner = wait.owner;
    for (var younger = youngerBlocker(owner); younger != null; younger = youngerBlocker(owner)) {
      abort(younger, owner, younger + " aborts: the older " + owner + " requests " + wait.scope);
    }
  }

  private @Nullable LockOwner youngerBlocker(LockOwner owner) {
    return graph.findBlocker(owner, other -> other.number > owner.number && !other.committing);
  }
}

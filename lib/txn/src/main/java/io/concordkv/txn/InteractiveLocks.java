package io.concordkv.txn;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.txn.LockProbe.Wait;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The locks that transactions take in a shard before their commit, in the memory of its leader.
///
/// They keep other transactions from the same keys, and nothing else: each commit checks its
/// conditions again. So a lost lock costs another run, and never a wrong result.
///
/// 1. A request gets its locks when no other transaction has them, and no request with an earlier
///    rank waits for them. From then on, no other commit of these keys starts.
/// 2. The response follows when the outcome of the commits that had started before is known. The
///    shard may apply it later: the log has it before any entry of the new holder.
/// 3. Locks end with the commit, with [#release], without a sign of life for 5 s, or after 30 s. A
///    commit of another transaction removes them after 100 ms.
///
/// If transactions wait for each other, the [DeadlockRule] decides which one ends.
final class InteractiveLocks {
  /// Time without a message from the transaction after which it loses its locks.
  static final long SILENT_NANOS = 5_000_000_000L;

  /// Maximum duration of locks.
  static final long LONGEST_NANOS = 30_000_000_000L;

  /// Time after which a waiting transaction searches for a cycle in other shards, and between two
  /// such searches.
  static final long PROBE_NANOS = 50_000_000;

  /// Time for which a transaction with locks waits in any case. The holder has often ended already,
  /// and its message is under way.
  static final long PATIENCE_NANOS = 20_000_000;

  private static final int MAX_WAITING = 1000;

  /// Maximum number of locks of all transactions.
  private static final int MAX_LOCKS = 100_000;

  private final long shard;
  private final DeadlockRule rule;
  private final BiPredicate<TransactionRank, TransactionPart> committing;
  private final Consumer<TransactionOutput> out;
  private final HeldLocks held;
  private final TreeMap<TransactionRank, Waiting> waiting = new TreeMap<>();

  private static final class Waiting {
    final InteractiveLock request;
    final PartLocks locks;
    final long sinceNanos;
    final long endNanos;
    long nextProbeNanos;

    /// Whether the locks are held already, and only the response waits.
    boolean granted;

    Waiting(InteractiveLock request, long nowNanos) {
      this.request = request;
      locks = PartLocks.of(request.part().content());
      sinceNanos = nowNanos;
      endNanos = nowNanos + request.waitMillis() * 1_000_000;
      nextProbeNanos = nowNanos + PROBE_NANOS;
    }

    TransactionRank rank() {
      return request.rank();
    }
  }

  /// Another transaction that prevents a request.
  ///
  /// @param sinceNanos when it got its locks, or null if it waits for them, too
  private record Blocker(
      TransactionRank rank, long gateway, Bytes key, @Nullable Long sinceNanos) {}

  /// @param held starts empty. Commits see it, too
  /// @param committing whether a commit of another transaction has locked the keys, and its outcome
  ///   is unknown
  InteractiveLocks(
      long shard,
      DeadlockRule rule,
      HeldLocks held,
      BiPredicate<TransactionRank, TransactionPart> committing,
      Consumer<TransactionOutput> out) {
    this.shard = shard;
    this.rule = rule;
    this.held = held;
    this.committing = committing;
    this.out = out;
  }

  boolean isEmpty() {
    return held.isEmpty() && waiting.isEmpty();
  }

  void add(InteractiveLock request, long nowNanos) {
    var rank = request.rank();
    var earlier = waiting.get(rank);
    if (earlier != null && earlier.request.number() == request.number()) {
      return;
    }
    // The client no longer waits for its earlier request.
    waiting.remove(rank);
    keep(rank, nowNanos);
    var added = new Waiting(request, nowNanos);
    int wanted = added.locks.shared().size() + added.locks.exclusive().size();
    if (waiting.size() >= MAX_WAITING || held.size() + wanted > MAX_LOCKS) {
      answer(added, new LockAnswer.Refused(ErrorCode.TOO_MANY_REQUESTS, ""));
      return;
    }
    waiting.put(rank, added);
    retry(nowNanos);
    if (rule == DeadlockRule.DETECT && isBlocked(added)) {
      var _ = follow(List.of(), added, LockProbe.MAX_STEPS, false);
      retry(nowNanos);
    }
  }

  /// Whether the request still waits for its locks.
  private boolean isBlocked(Waiting request) {
    return request.equals(waiting.get(request.rank())) && !request.granted;
  }

  /// The transaction is alive.
  void keep(TransactionRank rank, long nowNanos) {
    var owner = held.owner(rank);
    if (owner != null) {
      owner.heardNanos = nowNanos;
    }
  }

  /// The transaction has ended, or gives its locks up.
  void release(TransactionRank rank, long nowNanos) {
    waiting.remove(rank);
    held.remove(rank);
    retry(nowNanos);
  }

  /// Grants locks in the order of ranks, and ends requests that must not wait.
  void retry(long nowNanos) {
    boolean again = !waiting.isEmpty();
    while (again) {
      again = false;
      for (var request : List.copyOf(waiting.values())) {
        // The end of a transaction frees locks for those before it.
        again |= request.equals(waiting.get(request.rank())) && !proceed(request, nowNanos);
      }
    }
  }

  /// Returns false if the transaction has lost its locks.
  private boolean proceed(Waiting request, long nowNanos) {
    if (!request.granted) {
      var blockers = blockers(request);
      if (blockers.isEmpty()) {
        held.add(request.rank(), request.request.gateway(), request.locks, nowNanos);
        request.granted = true;
      } else if (rule == DeadlockRule.PREVENT
          && holdsOthers(request)
          && nowNanos - request.sinceNanos >= PATIENCE_NANOS) {
        for (var blocker : blockers) {
          if (blocker.rank.precedes(request.rank())) {
            abort(request, prevented(request, blocker, nowNanos));
            return false;
          }
        }
      }
    }
    if (request.granted && !committing.test(request.rank(), request.request.part())) {
      waiting.remove(request.rank());
      answer(request, new LockAnswer.Granted());
    } else if (nowNanos - request.endNanos >= 0) {
      waiting.remove(request.rank());
      answer(request, new LockAnswer.Refused(ErrorCode.LOCK_HELD, holder(request, nowNanos)));
    }
    return true;
  }

  private boolean holdsOthers(Waiting request) {
    return request.request.holdsOthers() || held.owner(request.rank()) != null;
  }

  private List<Blocker> blockers(Waiting request) {
    var found = new LinkedHashMap<TransactionRank, Blocker>();
    for (var lock : held.conflicts(request.rank(), request.locks)) {
      var owner = lock.owner();
      found.putIfAbsent(
          owner.rank, new Blocker(owner.rank, owner.gateway, lock.span().key(), owner.sinceNanos));
    }
    for (var ahead : waiting.headMap(request.rank()).values()) {
      if (!ahead.granted && ahead.locks.excludes(request.locks)) {
        found.putIfAbsent(
            ahead.rank(),
            new Blocker(ahead.rank(), ahead.request.gateway(), ahead.locks.firstKey(), null));
      }
    }
    return List.copyOf(found.values());
  }

  private String holder(Waiting request, long nowNanos) {
    var blockers = blockers(request);
    return blockers.isEmpty()
        ? "a commit of another transaction has not ended"
        : describe(blockers.getFirst(), nowNanos);
  }

  private static String describe(Blocker blocker, long nowNanos) {
    var since = blocker.sinceNanos;
    return since == null
        ? "transaction %s waits for '%s', too".formatted(blocker.rank.name(), blocker.key)
        : "transaction %s has locked '%s' for %d ms"
            .formatted(blocker.rank.name(), blocker.key, (nowNanos - since) / 1_000_000);
  }

  private static String prevented(Waiting request, Blocker blocker, long nowNanos) {
    return "%s, and transaction %s has other locks and is younger or has a lower priority, so it must not wait"
        .formatted(describe(blocker, nowNanos), request.rank().name());
  }

  /// Ends a transaction because of a deadlock.
  private void abort(Waiting request, String reason) {
    waiting.remove(request.rank());
    held.remove(request.rank());
    answer(request, new LockAnswer.Refused(ErrorCode.DEADLOCK, reason));
  }

  private void answer(Waiting request, LockAnswer answer) {
    out.accept(new TransactionOutput.AnswerLock(request.request, answer));
  }

  /// Continues a search that has come to this shard.
  void follow(LockProbe probe, long nowNanos) {
    var target = waiting.get(probe.target());
    if (target != null && !target.granted) {
      var _ = follow(probe.waits(), target, probe.steps(), true);
      retry(nowNanos);
    }
  }

  /// Adds a waiting transaction to a search.
  ///
  /// @param remote whether to continue in other shards
  /// @return whether a cycle was found
  private boolean follow(List<Wait> earlier, Waiting request, int steps, boolean remote) {
    var blockers = blockers(request);
    int left = blockers.isEmpty() ? 0 : (steps - 1) / blockers.size();
    for (var blocker : blockers) {
      var waits = new ArrayList<>(earlier);
      waits.add(new Wait(request.rank(), shard, blocker.key));
      if (blocker.rank.equals(waits.getFirst().rank())) {
        resolve(waits);
        return true;
      }
      if (left == 0 || waits.stream().anyMatch(wait -> wait.rank().equals(blocker.rank))) {
        continue;
      }
      var next = waiting.get(blocker.rank);
      if (next != null && !next.granted) {
        if (follow(waits, next, left, remote)) {
          return true;
        }
      } else if (remote && next == null) {
        out.accept(
            new TransactionOutput.SendProbe(
                new LockProbe(waits, blocker.rank, blocker.gateway, left)));
      }
    }
    return false;
  }

  /// Ends the last transaction of a cycle.
  private void resolve(List<Wait> cycle) {
    var last = cycle.getFirst();
    var text = new StringBuilder("transaction " + last.rank().name());
    for (int i = 0; i < cycle.size(); i++) {
      var wait = cycle.get(i);
      var next = cycle.get((i + 1) % cycle.size());
      text.append(i == 0 ? "" : ", which")
          .append(" waits for '%s' of transaction %s".formatted(wait.key(), next.rank().name()));
      last = last.rank().precedes(wait.rank()) ? wait : last;
    }
    if (last.shard() == shard) {
      var request = waiting.get(last.rank());
      if (request != null && !request.granted) {
        abort(request, text.toString());
      }
    } else {
      out.accept(new TransactionOutput.AbortLock(last.shard(), last.rank(), text.toString()));
    }
  }

  /// Ends a transaction in a cycle if it still waits here.
  void abort(TransactionRank rank, String reason, long nowNanos) {
    var request = waiting.get(rank);
    if (request != null && !request.granted) {
      abort(request, reason);
      retry(nowNanos);
    }
  }

  /// Ends old locks and requests, and searches for cycles.
  void time(long nowNanos) {
    for (var owner : List.copyOf(held.owners())) {
      if (nowNanos - owner.heardNanos >= SILENT_NANOS
          || nowNanos - owner.sinceNanos >= LONGEST_NANOS) {
        held.remove(owner.rank);
      }
    }
    if (rule == DeadlockRule.DETECT) {
      for (var request : List.copyOf(waiting.values())) {
        if (isBlocked(request) && nowNanos - request.nextProbeNanos >= 0) {
          request.nextProbeNanos = nowNanos + PROBE_NANOS;
          var _ = follow(List.of(), request, LockProbe.MAX_STEPS, true);
        }
      }
    }
    retry(nowNanos);
  }

  /// This node lost the leadership.
  void end() {
    var all = List.copyOf(waiting.values());
    waiting.clear();
    all.forEach(request -> answer(request, new LockAnswer.Moved()));
  }
}

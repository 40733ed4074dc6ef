package io.concordkv.node.transaction;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.txn.AttemptResult;
import io.concordkv.txn.AttemptResult.ShardRevision;
import io.concordkv.txn.CommitAttempt;
import io.concordkv.txn.TransactionPart;
import io.concordkv.txn.TransactionRank;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The commits of clients that called this node. It sends attempts to the coordinator until one has
/// a final result or the time of the client ends.
///
/// All attempts have the same idempotency key, so at most one takes effect. An attempt without a
/// response may have committed. The next one is therefore marked as resent.
final class CommitGateway {
  static final int MAX_COMMITS = 10_000;

  private static final long SHORTEST_NANOS = 100_000_000;

  /// Maximum pause between two attempts. A random one separates transactions that meet again.
  private static final long MAX_PAUSE_NANOS = 20_000_000;

  private final Clock clock;
  private final long self;
  private final AttemptTimes times;
  private final RandomGenerator random;
  private final Supplier<ShardMap> map;
  private final Coordinators coordinators;
  private final ShardRouters routers = new ShardRouters();
  private final LinkedHashMap<Long, Pending> pending = new LinkedHashMap<>();

  /// The number of the last attempt. It starts at a random value, so that no late response matches.
  private long number;

  private boolean closed;

  /// Sends attempts to the leaders of shards.
  interface Coordinators {
    /// Sends an attempt, whose result arrives in [#ended].
    ///
    /// @param limitMillis the time after which the result is useless
    /// @return the receiver, or 0 if no leader is known
    long send(long shard, long number, long limitMillis, CommitAttempt attempt);

    /// Whether another node than `node` is known to lead the shard.
    boolean replaced(long shard, long node);

    /// The leader of the shard did not respond.
    void silent(long shard);

    /// Names the first of the shards that has no leader as far as this node can tell. Returns null
    /// if all have one.
    @Nullable String outage(List<TransactionPart> parts);

    /// Whether this node has no connection to any member of one of the shards.
    boolean isCutOff(List<TransactionPart> parts);
  }

  private static final class Pending {
    final CommitRequest request;
    final TransactionRank rank;
    final Reply<CommitOutcome> reply;
    final Runnable waits;
    final long endNanos;

    /// Whether an earlier attempt, here or by the client, may have committed.
    boolean resent;

    /// The coordinating shard of the latest attempt without a response, or 0 if there is no such
    /// attempt.
    long silent;

    /// The number of attempts so far.
    int attempts;

    /// The current attempt; null during a pause.
    @Nullable PartPlan plan;

    /// The parts of the latest attempt.
    List<TransactionPart> parts = List.of();

    /// The revisions that belong to the result of the current attempt.
    List<ShardRevision> revisions = List.of();

    /// The node with the current attempt.
    long coordinator;

    /// When the current attempt was sent.
    long sentNanos;

    /// When the pause or the wait for a response ends.
    long nextNanos;

    Pending(
        CommitRequest request,
        TransactionRank rank,
        Reply<CommitOutcome> reply,
        Runnable waits,
        long endNanos) {
      this.request = request;
      this.rank = rank;
      this.reply = reply;
      this.waits = waits;
      this.endNanos = endNanos;
      resent = request.resent();
    }

    /// The age of the commit at its current attempt.
    long ageMillis() {
      return request.ageMillis() + request.timeoutMillis() - (endNanos - sentNanos) / 1_000_000;
    }

    /// Whether the reads of the commit have probably changed, because another transaction had
    /// locked its keys. Waiting for the locks would take longer than reading again, and would delay
    /// the transactions behind. Not if the transaction may have locks of its own.
    private boolean isOutdated() {
      return attempts == 1
          && !resent
          && request.rank() == null
          && request.parts().stream().anyMatch(part -> !part.reads().isEmpty());
    }
  }

  CommitGateway(
      Clock clock,
      long self,
      RandomGenerator random,
      Supplier<ShardMap> map,
      Coordinators coordinators,
      long roundTripNanos) {
    times = new AttemptTimes(roundTripNanos);
    this.clock = clock;
    this.self = self;
    this.random = random;
    this.map = map;
    this.coordinators = coordinators;
    // Late results for an earlier process match no attempt of this one.
    number = random.nextLong();
  }

  boolean isIdle() {
    return pending.isEmpty();
  }

  /// @param waits runs when the first attempt has ended without a result, perhaps several times.
  ///   Later ones mostly wait for locks
  void commit(CommitRequest request, Reply<CommitOutcome> reply, Runnable waits) {
    if (closed) {
      reply.failed(new ConcordException(ErrorCode.STOPPED));
    } else if (pending.size() >= MAX_COMMITS) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    } else {
      long end = clock.nanos() + request.timeoutMillis() * 1_000_000;
      attempt(new Pending(request, rank(request), reply, waits, end));
    }
  }

  private TransactionRank rank(CommitRequest request) {
    var rank = request.rank();
    return rank == null
        ? new TransactionRank(request.priority(), clock.wall().toEpochMilli(), self, ++number)
        : rank;
  }

  private void attempt(Pending commit) {
    PartPlan plan;
    try {
      // A keyspace can move or disappear between two attempts.
      plan = PartPlan.of(commit.request, map.get(), routers);
    } catch (ConcordException refused) {
      commit.reply.failed(commit.resent ? new ConcordException(ErrorCode.TIMEOUT) : refused);
      return;
    }
    commit.parts = plan.parts();
    if (coordinators.isCutOff(plan.parts())) {
      // An attempt would look like a conflict, or leave the outcome unknown.
      pending.put(++number, commit);
      commit.waits.run();
      pause(commit);
      return;
    }
    boolean waits = commit.attempts++ > 0;
    commit.plan = plan;
    commit.revisions = List.of();
    if (waits) {
      commit.waits.run();
    }
    commit.sentNanos = clock.nanos();
    var attempt =
        new CommitAttempt(
            commit.rank,
            commit.request.idempotencyKey(),
            commit.resent,
            waits,
            plan.parts(),
            commit.ageMillis());
    long limitNanos = attemptNanos(commit, attempt);
    commit.nextNanos = commit.sentNanos + limitNanos;
    long current = ++number;
    pending.put(current, commit);
    commit.coordinator =
        coordinators.send(attempt.last().shard(), current, limitNanos / 1_000_000, attempt);
    if (commit.coordinator == 0) {
      pause(commit);
    }
  }

  /// An attempt gets at most 80 % of the time that its commit has left.
  private long attemptNanos(Pending commit, CommitAttempt attempt) {
    long left = (commit.endNanos - clock.nanos()) * 4 / 5;
    return Math.clamp(left, SHORTEST_NANOS, times.limitNanos(attempt));
  }

  /// The current attempt has ended, or is given up.
  private void measure(Pending commit) {
    if (commit.attempts == 1) {
      times.ended(clock.nanos() - commit.sentNanos);
    }
  }

  /// An attempt without writes has had all its locks at these revisions.
  void locked(long attempt, List<ShardRevision> revisions) {
    var commit = pending.get(attempt);
    if (commit != null) {
      commit.revisions = revisions;
    }
  }

  /// An attempt has ended. Only the result of the current one counts.
  void ended(long attempt, AttemptResult result) {
    var commit = pending.get(attempt);
    if (commit == null || commit.plan == null) {
      return;
    }
    var plan = commit.plan;
    measure(commit);
    switch (result) {
      case AttemptResult.Added(var sum) -> {
        pending.remove(attempt);
        commit.reply.done(new CommitOutcome.Committed(commit.rank, new TreeMap<>(), sum));
      }
      case AttemptResult.Committed _ -> {
        pending.remove(attempt);
        var revisions = new TreeMap<Long, Long>();
        commit.revisions.forEach(each -> revisions.put(each.shard(), each.revision()));
        commit.reply.done(new CommitOutcome.Committed(commit.rank, revisions, null));
      }
      case AttemptResult.Failed(var shard, var condition) -> {
        pending.remove(attempt);
        commit.reply.done(plan.failed(commit.rank, shard, condition));
      }
      case AttemptResult.Repeated(var earlier) -> {
        pending.remove(attempt);
        commit.reply.done(new CommitOutcome.Repeated(commit.rank, earlier));
      }
      case AttemptResult.Refused(var code) -> {
        pending.remove(attempt);
        commit.reply.failed(new ConcordException(code));
      }
      case AttemptResult.Again _, AttemptResult.Interrupted _ -> {
        if (result instanceof AttemptResult.Again && commit.isOutdated()) {
          pending.remove(attempt);
          commit.reply.done(new CommitOutcome.Failed(commit.rank, 0, -1));
        } else if (commit.attempts == 1) {
          // The next attempt waits in the queues for locks.
          pending.remove(attempt);
          attempt(commit);
        } else {
          pause(commit);
        }
      }
      case AttemptResult.Unknown _ -> {
        commit.resent = true;
        pause(commit);
      }
    }
  }

  private void pause(Pending commit) {
    commit.plan = null;
    commit.nextNanos = clock.nanos() + random.nextLong(MAX_PAUSE_NANOS);
  }

  /// Begins the next attempts, and ends commits whose time is over.
  void time() {
    long now = clock.nanos();
    for (var each : List.copyOf(pending.entrySet())) {
      var commit = each.getValue();
      var plan = commit.plan;
      boolean replaced =
          plan != null && coordinators.replaced(plan.parts().getLast().shard(), commit.coordinator);
      boolean late = now - commit.endNanos >= 0 || commit.reply.cancelled();
      if (!late && !replaced && now - commit.nextNanos < 0) {
        continue;
      }
      pending.remove(each.getKey());
      if (plan != null) {
        measure(commit);
        commit.resent = true;
        commit.silent = plan.parts().getLast().shard();
        coordinators.silent(commit.silent);
      }
      if (late) {
        commit.reply.failed(timeout(commit));
      } else {
        attempt(commit);
      }
    }
  }

  /// Only `TIMEOUT` leaves the outcome unknown. After `NO_LEADER`, clients would repeat the commit
  /// until their deadline interrupts it, and then not know its outcome either.
  private ConcordException timeout(Pending commit) {
    var outage = coordinators.outage(commit.parts);
    if (outage == null && commit.silent != 0) {
      outage = "the leader of shard " + commit.silent + " has not responded";
    }
    if (outage == null) {
      return new ConcordException(commit.resent ? ErrorCode.TIMEOUT : ErrorCode.LOCK_TIMEOUT);
    }
    var code = commit.resent ? ErrorCode.TIMEOUT : ErrorCode.UNHEALTHY;
    return new ConcordException(code, code.message() + ": " + outage);
  }

  /// Ends all commits, because this node stops.
  void close() {
    closed = true;
    var all = List.copyOf(pending.values());
    pending.clear();
    all.forEach(commit -> commit.reply.failed(new ConcordException(ErrorCode.STOPPED)));
  }
}

package io.concordkv.node.transaction;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.txn.InteractiveLock;
import io.concordkv.txn.LockAnswer;
import io.concordkv.txn.TransactionPart;
import io.concordkv.txn.TransactionRank;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The interactive locks of the clients that called this node. It asks the leaders of the shards
/// one after the other, in the order of the shards, and remembers which shards have locks.
final class LockGateway {
  /// Maximum number of transactions with locks or requests.
  static final int MAX_TRANSACTIONS = 10_000;

  /// Time for all locks of a request. A leader uses at most 80 % of it for waiting.
  private static final long WAIT_NANOS = 1_250_000_000;

  /// Time after which a request without a response is sent again.
  private static final long REPEAT_NANOS = 200_000_000;

  /// Time before a request is sent to another leader.
  private static final long PAUSE_NANOS = 20_000_000;

  /// Time without a call after which a transaction is forgotten. The leaders end its locks earlier.
  private static final long IDLE_NANOS = 10_000_000_000L;

  private final Clock clock;
  private final long self;
  private final long roundTripNanos;
  private final Supplier<ShardMap> map;
  private final Leaders leaders;
  private final LocalOutcomes outcomes;
  private final ShardRouters routers = new ShardRouters();
  private final TreeMap<TransactionRank, Open> transactions = new TreeMap<>();
  private final LinkedHashMap<Long, Pending> pending = new LinkedHashMap<>();

  /// The number of the last request. It starts at a random value, so that no late response matches.
  private long number;

  private boolean closed;

  /// Sends messages to the leaders of shards.
  interface Leaders {
    void send(long shard, LockMessage message);

    /// The leader of the shard did not respond.
    void silent(long shard);
  }

  private static final class Open {
    /// The shards with locks, or perhaps with locks.
    final TreeSet<Long> shards = new TreeSet<>();

    /// The time of the transaction's last activity. An idle one is forgotten.
    long usedNanos;

    /// The transaction's running request, or null if it has none.
    @Nullable Pending request;
  }

  private static final class Pending {
    final TransactionRank rank;
    final Open transaction;
    final List<TransactionPart> parts;
    final Reply<TransactionRank> reply;
    final long endNanos;

    /// The index of the part whose locks are requested.
    int current;

    /// Whether the transaction had locks elsewhere when it asked for the current part.
    boolean holdsOthers;

    /// Whether the current shard had no locks before.
    boolean first;

    /// The number of the latest attempt, which its response repeats.
    long number;

    /// The time of the next attempt.
    long nextNanos;

    Pending(
        TransactionRank rank,
        Open transaction,
        List<TransactionPart> parts,
        Reply<TransactionRank> reply,
        long endNanos) {
      this.rank = rank;
      this.transaction = transaction;
      this.parts = parts;
      this.reply = reply;
      this.endNanos = endNanos;
    }

    TransactionPart part() {
      return parts.get(current);
    }
  }

  LockGateway(
      Clock clock,
      long self,
      RandomGenerator random,
      Supplier<ShardMap> map,
      Leaders leaders,
      LocalOutcomes outcomes,
      long roundTripNanos) {
    this.roundTripNanos = roundTripNanos;
    this.clock = clock;
    this.self = self;
    this.map = map;
    this.leaders = leaders;
    this.outcomes = outcomes;
    // Late responses to an earlier process match no request of this one.
    number = random.nextLong();
  }

  boolean isIdle() {
    return transactions.isEmpty();
  }

  void lock(LockKeysRequest request, Reply<TransactionRank> reply) {
    var known = request.rank();
    var rank =
        known == null
            ? new TransactionRank(request.priority(), clock.wall().toEpochMilli(), self, ++number)
            : known;
    if (closed) {
      reply.failed(new ConcordException(ErrorCode.STOPPED));
    } else if (request.parts().isEmpty()) {
      keep(rank);
      reply.done(rank);
    } else if (!transactions.containsKey(rank) && transactions.size() >= MAX_TRANSACTIONS) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    } else {
      List<TransactionPart> parts;
      try {
        parts = request.plan(map.get(), routers).parts();
      } catch (ConcordException refused) {
        reply.failed(refused);
        return;
      }
      var transaction = transactions.computeIfAbsent(rank, _ -> new Open());
      end(transaction, ErrorCode.CANCELED);
      long limit =
          Math.min(
              WAIT_NANOS + 2L * parts.size() * roundTripNanos,
              request.timeoutMillis() * 1_000_000 * 4 / 5);
      var added = new Pending(rank, transaction, parts, reply, clock.nanos() + limit);
      transaction.request = added;
      ask(added);
    }
  }

  private void keep(TransactionRank rank) {
    var transaction = transactions.get(rank);
    if (transaction != null) {
      transaction.usedNanos = clock.nanos();
      transaction.shards.forEach(shard -> leaders.send(shard, new LockMessage.Keep(rank)));
    }
  }

  /// Asks for the locks of the current part.
  private void ask(Pending request) {
    var shards = request.transaction.shards;
    long shard = request.part().shard();
    // Another gateway may know locks of a transaction that began there.
    request.holdsOthers = !shards.isEmpty() || request.rank.node() != self;
    request.first = shards.add(shard);
    request.number = ++number;
    pending.put(request.number, request);
    send(request);
  }

  private void send(Pending request) {
    long now = clock.nanos();
    request.transaction.usedNanos = now;
    request.nextNanos = now + REPEAT_NANOS + 2 * roundTripNanos;
    long waitMillis = Math.max(0, request.endNanos - now) * 4 / 5 / 1_000_000;
    leaders.send(
        request.part().shard(),
        new LockMessage.Request(
            new InteractiveLock(
                self,
                request.number,
                request.rank,
                request.holdsOthers,
                waitMillis,
                request.part())));
  }

  /// A leader has responded.
  void answered(long answered, LockAnswer answer) {
    var request = pending.get(answered);
    if (request == null) {
      return;
    }
    switch (answer) {
      case LockAnswer.Granted _ -> {
        pending.remove(answered);
        request.current++;
        if (request.current < request.parts.size()) {
          ask(request);
        } else {
          finish(request);
          outcomes.await(request.parts, () -> request.reply.done(request.rank));
        }
      }
      case LockAnswer.Moved _ -> {
        leaders.silent(request.part().shard());
        request.nextNanos = clock.nanos() + PAUSE_NANOS;
      }
      case LockAnswer.Refused(var code, var detail) -> {
        if (code == ErrorCode.DEADLOCK) {
          finish(request);
          release(request.rank);
          request.reply.failed(error(code, detail));
        } else {
          fail(request, error(code, detail));
        }
      }
    }
  }

  private static ConcordException error(ErrorCode code, String detail) {
    return detail.isEmpty()
        ? new ConcordException(code)
        : new ConcordException(code, code.message() + ": " + detail);
  }

  private void finish(Pending request) {
    pending.remove(request.number);
    request.transaction.request = null;
  }

  private void fail(Pending request, ConcordException error) {
    finish(request);
    if (request.first) {
      // The leader may still grant the locks.
      long shard = request.part().shard();
      request.transaction.shards.remove(shard);
      leaders.send(shard, new LockMessage.Release(request.rank));
    }
    request.reply.failed(error);
  }

  private void end(Open transaction, ErrorCode code) {
    var request = transaction.request;
    if (request != null) {
      fail(request, new ConcordException(code));
    }
  }

  /// Ends all locks of a transaction.
  void release(TransactionRank rank) {
    var transaction = transactions.remove(rank);
    if (transaction != null) {
      transaction.shards.forEach(shard -> leaders.send(shard, new LockMessage.Release(rank)));
      transaction.shards.clear();
      end(transaction, ErrorCode.CANCELED);
    }
  }

  /// The shard in which a transaction waits, or 0 if it does not wait.
  long waitsIn(TransactionRank rank) {
    var transaction = transactions.get(rank);
    var request = transaction == null ? null : transaction.request;
    return request == null ? 0 : request.part().shard();
  }

  /// Sends requests again, and ends those whose time is over.
  void time() {
    long now = clock.nanos();
    for (var request : List.copyOf(pending.values())) {
      if (request.reply.cancelled()) {
        fail(request, new ConcordException(ErrorCode.CANCELED));
      } else if (map.get().wasDropped(request.part().shard())) {
        // Locks are hints, and end with a shard that is split.
        answered(request.number, new LockAnswer.Granted());
      } else if (now - request.endNanos >= 0) {
        fail(
            request,
            error(
                ErrorCode.LOCK_HELD,
                "no response from the leader of shard " + request.part().shard()));
      } else if (now - request.nextNanos >= 0) {
        leaders.silent(request.part().shard());
        send(request);
      }
    }
    transactions
        .values()
        .removeIf(each -> each.request == null && now - each.usedNanos >= IDLE_NANOS);
  }

  /// Ends all requests, because this node stops.
  void close() {
    closed = true;
    outcomes.close();
    List.copyOf(transactions.values()).forEach(each -> end(each, ErrorCode.STOPPED));
  }
}

package io.concordkv.node.transaction;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.txn.TransactionPart;
import io.concordkv.txn.TransactionRank;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A commit that reports the error of an add only if all its reads and conditions held at a moment
/// when the add failed. Some serial order then explains the error.
///
/// The first failed vote ends an attempt, and the failed shard keeps no lock. So the conditions in
/// other shards may be false. Checking them afterwards is not enough: a key can be missing, exist
/// while the add fails, and be missing again. The steps after such a vote:
///
/// 1. A commit without writes checks all reads and conditions, and locks the keys of the adds. If
///    it fails, its outcome is the result. Otherwise it returns the revisions of one moment.
/// 2. The keys of the adds are read at these revisions. If an add fails with its value, that error
///    is the result.
/// 3. Otherwise the values have changed, and the commit is sent again with its idempotency key.
///
/// A put with a missing lease or key gets only step 1, because that error can also follow from an
/// outdated read.
///
/// The steps are ordinary requests, so they keep the order of locks, and survive new leaders and
/// splits. They start after a final failure, so the commit has written nothing if one of them
/// fails. They run one after the other, on any thread.
public final class CheckedCommit {
  /// Limit of the executions of step 1.
  static final int MAX_CHECKS = 8;

  private final Transactions transactions;
  private final Host host;
  private final CommitRequest request;
  private final Reply<CommitOutcome> reply;
  private final long startNanos;

  /// The number of checks so far; at most [#MAX_CHECKS].
  private int checks;

  /// The services of the node that has received the commit.
  public interface Host {
    /// The node's current shard map. It is called on the loop.
    ShardMap map();

    /// The time of a monotonic clock.
    long nanos();

    /// A new random idempotency key.
    Bytes newKey();

    /// Reads a key at a revision of its shard, and calls either `found` or `failed`.
    ///
    /// @param found gets the value; null if the key is missing
    /// @param failed gets the reason
    void read(StoredKey key, Consumer<@Nullable Bytes> found, Consumer<String> failed);
  }

  /// A key at a revision of its shard.
  public record StoredKey(int keyspace, long shard, Bytes key, long revision) {}

  /// @param place the place of the add among the reads and compares of its keyspace
  private record PlacedAdd(Addition add, StoredKey key, int place) {}

  /// @param reply gets the result as from [Transactions#commit]
  public CheckedCommit(
      Transactions transactions, Host host, CommitRequest request, Reply<CommitOutcome> reply) {
    this.transactions = transactions;
    this.host = host;
    this.request = request;
    this.reply = reply;
    startNanos = host.nanos();
  }

  public void start() {
    commit(request);
  }

  private void commit(CommitRequest attempt) {
    transactions.commit(attempt, new RequestStep<>(reply, this::ended, this::refused));
  }

  private void ended(CommitOutcome outcome) {
    var add = request.outOfBounds(outcome);
    if (add != null && outcome instanceof CommitOutcome.Failed failed && isPremature(has(add))) {
      check(failed.rank(), failed.condition(), null);
    } else {
      reply.done(outcome);
    }
  }

  private void refused(ConcordException error) {
    var code = error.code();
    if ((code == ErrorCode.NOT_AN_INTEGER || code == ErrorCode.INTEGER_OVERFLOW)
        && isPremature(part -> Addition.isAmong(part.content().compares()))) {
      check(request.rank(), -1, null);
    } else if ((code == ErrorCode.LEASE_NOT_FOUND || code == ErrorCode.KEY_NOT_FOUND)
        && isPremature(part -> !part.content().success().isEmpty())) {
      check(request.rank(), -1, error);
    } else {
      reply.failed(error);
    }
  }

  private static Predicate<TransactionPart> has(Addition add) {
    return part -> part.content().compares().contains(add.condition());
  }

  /// Whether the error may come from a participant, and another shard has a condition. A shard
  /// checks its own conditions first, and the coordinator decides while all others hold locks. A
  /// split since the attempt can only turn the response from false to true.
  ///
  /// @param suspect selects the parts that can have caused the error
  private boolean isPremature(Predicate<TransactionPart> suspect) {
    var plan = plan(request);
    if (plan == null) {
      return !checkedParts().isEmpty();
    }
    var parts = plan.parts();
    var conditional = parts.stream().filter(CheckedCommit::hasCondition).limit(2).toList();
    return parts.subList(0, parts.size() - 1).stream()
        .filter(suspect)
        .anyMatch(part -> conditional.stream().anyMatch(other -> other.shard() != part.shard()));
  }

  private static boolean hasCondition(TransactionPart part) {
    return part.content().compares().stream().anyMatch(each -> Addition.of(each) == null);
  }

  /// Returns null if a keyspace no longer takes part in commits. The next step then fails.
  private @Nullable PartPlan plan(CommitRequest commit) {
    try {
      return PartPlan.of(commit, host.map(), new ShardRouters());
    } catch (ConcordException _) {
      return null;
    }
  }

  /// Starts step 1.
  ///
  /// @param rank that of the transaction, so that its own locks do not block the check
  /// @param likely the place of the add to read first, or -1 if it is unknown
  /// @param ofPut the error of a put, or null if an add has failed
  private void check(@Nullable TransactionRank rank, int likely, @Nullable ConcordException ofPut) {
    checks++;
    Consumer<CommitOutcome> checked =
        outcome -> {
          if (!(outcome instanceof CommitOutcome.Committed held)) {
            reply.done(outcome);
          } else if (ofPut != null) {
            reply.failed(ofPut);
          } else {
            evaluate(held.rank(), likely, adds(held.revisions(), likely));
          }
        };
    transactions.commit(
        CommitRequest.withoutAge(
            checkedParts(), request.priority(), rank, host.newKey(), false, leftMillis()),
        RequestStep.of(reply, checked));
  }

  private List<CommitRequest.Part> checkedParts() {
    return request.parts().stream()
        .filter(part -> !part.reads().isEmpty() || !part.compares().isEmpty())
        .map(CheckedCommit::withoutWrites)
        .toList();
  }

  /// Replaces each add by a shared lock, so that all conditions keep their places.
  private static CommitRequest.Part withoutWrites(CommitRequest.Part part) {
    var compares =
        part.compares().stream()
            .map(each -> Addition.of(each) == null ? each : lock(each.span()))
            .toList();
    return new CommitRequest.Part(part.keyspace(), part.user(), part.reads(), compares, List.of());
  }

  private static Compare lock(Span span) {
    return new Compare(span, Compare.Target.COUNT, Compare.Result.ANY, 0, Bytes.EMPTY);
  }

  /// Returns null if a revision is unknown, as after a lost response or a split.
  private @Nullable Queue<PlacedAdd> adds(Map<Long, Long> revisions, int likely) {
    var plan = plan(request);
    if (plan == null) {
      return null;
    }
    var adds = new ArrayDeque<PlacedAdd>();
    for (int i = 0; i < plan.parts().size(); i++) {
      var part = plan.parts().get(i);
      var origin = plan.origins().get(i);
      var revision = revisions.get(part.shard());
      var compares = part.content().compares();
      for (int j = 0; j < compares.size(); j++) {
        var add = Addition.of(compares.get(j));
        if (add == null) {
          continue;
        } else if (revision == null) {
          return null;
        }
        var key = new StoredKey(origin.keyspace(), part.shard(), add.key(), revision);
        var placed = new PlacedAdd(add, key, origin.places().get(j));
        if (placed.place() == likely) {
          adds.addFirst(placed);
        } else {
          adds.addLast(placed);
        }
      }
    }
    return adds;
  }

  /// Steps 2 and 3. It reads one key at a time, because a value that is no integer can be large.
  private void evaluate(TransactionRank rank, int likely, @Nullable Queue<PlacedAdd> adds) {
    Consumer<String> unread =
        reason ->
            repeat(
                () -> check(rank, likely, null),
                ErrorCode.UNHEALTHY,
                "an add has failed, and its key cannot be read: " + reason);
    if (adds == null || leftMillis() == 0) {
      unread.accept(adds == null ? "the revision of its shard is unknown" : "the time is over");
      return;
    }
    var next = adds.poll();
    if (next == null) {
      repeat(
          () -> commit(again(rank)),
          ErrorCode.LOCK_TIMEOUT,
          "other transactions keep changing the key of an add");
      return;
    }
    host.read(
        next.key(),
        value -> {
          var error = next.add().error(value == null ? Long.valueOf(0) : Addition.parse(value));
          if (error == null) {
            evaluate(rank, likely, adds);
          } else if (error == ErrorCode.OUT_OF_BOUNDS) {
            reply.done(new CommitOutcome.Failed(rank, next.key().keyspace(), next.place()));
          } else {
            reply.failed(new ConcordException(error));
          }
        },
        unread);
  }

  private void repeat(Runnable step, ErrorCode code, String reason) {
    if (checks < MAX_CHECKS && leftMillis() > 0) {
      step.run();
    } else {
      reply.failed(new ConcordException(code, code.message() + ": " + reason));
    }
  }

  /// If the coordinator has stored the failure of a resent commit, this one ends as a conflict.
  private CommitRequest again(TransactionRank rank) {
    return request.later(request.parts(), rank, elapsedMillis());
  }

  private long leftMillis() {
    return Math.max(0, request.timeoutMillis() - elapsedMillis());
  }

  private long elapsedMillis() {
    return (host.nanos() - startNanos) / 1_000_000;
  }
}

package io.concordkv.node.requests;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.RangeRead;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.browse.BrowsePage;
import io.concordkv.mvcc.browse.BrowseQuery;
import io.concordkv.mvcc.store.FrozenKeyspace;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.mvcc.store.ReadOnlyCommit;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestDelay;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.node.shard.ShardStateMachine;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Reads the local state. Data in memory is returned at once; a worker reads the rest.
public final class KeyspaceReads implements ShardComponent {
  /// Factor of the reservation for a read that has exceeded the previous one.
  private static final int GROWTH = 4;

  /// The largest number of threads for scans.
  private static final int SCAN_THREADS = 8;

  private final Env env;
  private final ShardStateMachine shard;
  private final MvccStore store;
  private final StoredTransactions transactions;
  private final LockedReads locked;
  private final AnswerMemory memory;
  private final int maxReading;

  /// Reads that a worker has, or that wait for one: at most `maxReading`.
  private int reading;

  /// The part of `reading` that reads ranges.
  private int scanning;

  private final Consumer<CorruptionError> damaged;
  private final boolean isDefault;

  /// @param keyspace the id of the keyspace, which owns the memory of the responses
  /// @param damaged receives the error if a read finds damaged data; the request fails
  public KeyspaceReads(
      Env env,
      NodeConfig config,
      int keyspace,
      ShardStateMachine shard,
      Consumer<CorruptionError> damaged) {
    this.env = env;
    this.shard = shard;
    store = shard.store();
    transactions = shard.transactions();
    locked = new LockedReads(config, env, transactions);
    memory = new AnswerMemory(config, env, keyspace);
    maxReading = config.maxPending();
    this.damaged = damaged;
    isDefault = keyspace == KeyspaceDescriptor.DEFAULT.id();
  }

  /// Whether the ranges of this shard suffice for all workers.
  public boolean fillsWorkers() {
    return scanning >= SCAN_THREADS;
  }

  /// The memory for all large responses of this shard.
  public AnswerMemory answers() {
    return memory;
  }

  /// Fails the requests that have waited too long.
  @Override
  public void sweep() {
    locked.sweep();
  }

  /// Fails all waiting requests.
  @Override
  public void stop() {
    memory.close();
    locked.close();
  }

  /// Runs `read` as soon as no key has a pending write of a transaction, or fails `request`.
  public void awaitPendingWrites(Reply<?> request, Runnable read) {
    var all = RangeQuery.of(Span.prefix(Bytes.EMPTY));
    locked.await(() -> transactions.reader(all) != null, () -> List.of(all.span()), request, read);
  }

  public static boolean readsOnly(Operation.GuardedCommit commit) {
    return commit.success().stream().allMatch(Operation.Range.class::isInstance)
        && commit.failure().stream().allMatch(Operation.Range.class::isInstance);
  }

  /// @param serializable whether the read may miss the pending writes of committed transactions
  public void range(RangeQuery wanted, boolean serializable, Reply<Result.Ranged> reply) {
    if (refuses(serializable, reply)) {
      return;
    }
    var query =
        wanted.pageBytes() == 0
            ? wanted
            : wanted.page(Math.min(wanted.pageBytes(), memory.limitBytes()));
    reserve(
        store.footprint(query).answerBytes(),
        ReadMeasures.ofRange(env, reply),
        (held, mostBytes) -> {
          if (serializable && query.revision() <= 0) {
            readBeforeLateWrites(query, mostBytes, held);
          } else {
            locked.await(
                () -> waits(serializable) && transactions.reader(query) != null,
                () -> List.of(query.span()),
                held,
                () -> read(query, mostBytes, held));
          }
        });
  }

  /// Whether a read waits for pending writes. In an ordered shard, they may belong to its revision.
  private boolean waits(boolean serializable) {
    return !serializable || store.isOrdered();
  }

  /// A watch from the revision of the response would miss a pending write below it.
  private void readBeforeLateWrites(RangeQuery query, long mostBytes, Reply<Result.Ranged> reply) {
    long revision =
        store.isOrdered() ? transactions.beforeLateWrites(query.span()) : Long.MAX_VALUE;
    if (revision == Long.MAX_VALUE) {
      read(query, mostBytes, reply);
    } else {
      env.reached("order/read-before-intent");
      read(
          query.at(revision),
          mostBytes,
          RequestStep.of(
              reply,
              found ->
                  reply.done(
                      new Result.Ranged(revision, found.pairs(), found.more(), found.count()))));
    }
  }

  /// Whether `revision` may exist, although this replica of an ordered shard does not know it.
  boolean isAhead(long revision) {
    return store.isOrdered() && revision > store.readRevision();
  }

  /// A new cluster that waits for its peer cluster has no stale data either. Only its probes may
  /// read.
  private boolean needsPrimary(boolean serializable, Reply<?> reply) {
    return !serializable
        || (isDefault
            && shard.copies().pair().generation() == 0
            && shard.clusterRefusal() != null
            && !reply.caller().equals(Caller.CLUSTER));
  }

  /// Fails a linearizable read if another store may have newer data, and each read of partial data.
  private boolean refuses(boolean serializable, Reply<?> reply) {
    var refusal =
        needsPrimary(serializable, reply) || shard.readRefusal() != null
            ? shard.clientRefusal()
            : null;
    if (refusal != null) {
      reply.failed(refusal);
    }
    return refusal != null;
  }

  /// Runs `read` with the memory for a response of about `bytes`, and with its limit.
  ///
  /// The estimate comes from the present keys. Old revisions and orders differ, and keys arrive
  /// while the read waits. A read that exceeds its limit starts again with a larger reservation.
  private <T> void reserve(long bytes, Reply<T> reply, BiConsumer<Reply<T>, Long> read) {
    long limit = memory.limitBytes();
    long mostBytes = Math.min(limit, AnswerMemory.tolerated(bytes));
    var reserved = new boolean[1];
    var first =
        new RequestStep<T>(
            reply,
            reply::done,
            error -> {
              if (reserved[0] && error.code() == ErrorCode.ANSWER_TOO_LARGE && mostBytes < limit) {
                reserve(Math.min(limit, mostBytes * GROWTH), reply, read);
              } else {
                reply.failed(error);
              }
            });
    memory.reserve(
        bytes,
        first,
        held -> {
          reserved[0] = true;
          read.accept(held, mostBytes);
        });
  }

  private void read(RangeQuery query, long mostBytes, Reply<Result.Ranged> reply) {
    RangeRead read;
    try {
      read = store.range(query, mostBytes);
    } catch (ConcordException refused) {
      reply.failed(refused);
      return;
    }
    if (read.resident()) {
      reply.done(read.run());
    } else if (reading >= maxReading) {
      read.close();
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    } else {
      long era = store.era();
      work(
          read.scans(),
          () -> read.step() ? Optional.<Result.Ranged>empty() : Optional.of(read.run()),
          read::close,
          RequestStep.of(
              reply,
              result -> {
                store.fillCache(read);
                if (store.era() == era) {
                  store.remember(query, result);
                }
                reply.done(result);
              }));
    }
  }

  /// Reads a page on a worker. The loop only freezes the keyspace.
  ///
  /// @param serializable as for [#range]
  public void browse(BrowseQuery query, boolean serializable, Reply<BrowsePage> reply) {
    if (refuses(serializable, reply)) {
      return;
    }
    reserve(
        Math.min(query.answerBytes(), memory.limitBytes()),
        reply,
        (held, mostBytes) ->
            locked.await(
                () -> waits(serializable) && transactions.reader(query.range()) != null,
                () -> List.of(query.span()),
                held,
                () -> read(query, mostBytes, held)));
  }

  private void read(BrowseQuery query, long mostBytes, Reply<BrowsePage> reply) {
    if (reading >= maxReading) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
      return;
    }
    FrozenKeyspace frozen;
    try {
      frozen = store.freeze();
    } catch (ConcordException refused) {
      reply.failed(refused);
      return;
    }
    work(
        !query.span().single(),
        () -> Optional.of(frozen.read(query, mostBytes)),
        frozen::close,
        reply);
  }

  /// Runs a commit that writes nothing. A worker compares and reads the keys, so their number has
  /// no limit.
  ///
  /// @param serializable as for [#range]
  public void commit(Operation.GuardedCommit commit, boolean serializable, Reply<Result> reply) {
    if (refuses(serializable, reply)) {
      return;
    }
    reserve(
        answerBytes(commit),
        ReadMeasures.ofCommit(env, reply),
        (held, mostBytes) ->
            locked.await(
                () -> waits(serializable) && transactions.holder(commit) != null,
                () -> ReadSpans.of(commit),
                held,
                () -> read(commit, mostBytes, held)));
  }

  /// A branch that is too large is refused only when it is taken.
  private long answerBytes(Operation.GuardedCommit commit) {
    long bytes = store.footprint(commit).answerBytes();
    return bytes <= memory.limitBytes()
            || (commit.compares().isEmpty() && commit.failure().isEmpty())
        ? bytes
        : Math.min(answerBytes(commit.success()), answerBytes(commit.failure()));
  }

  private long answerBytes(List<Operation> branch) {
    return store.footprint(new Operation.GuardedCommit(List.of(), branch, List.of())).answerBytes();
  }

  private void read(Operation.GuardedCommit commit, long mostBytes, Reply<Result> reply) {
    if (reading >= maxReading) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
      return;
    }
    ReadOnlyCommit read;
    try {
      read = store.read(commit, mostBytes);
    } catch (ConcordException refused) {
      reply.failed(refused);
      return;
    }
    work(
        !ReadSpans.of(commit).stream().allMatch(Span::single),
        () -> Optional.<Result>of(read.get()),
        read::close,
        RequestStep.of(
            reply,
            result -> {
              store.fillCache(read);
              reply.done(result);
            }));
  }

  /// @param read a step, which is repeated until it has a result
  /// @param discard releases the view of a read that has not ended
  private <T> void work(
      boolean scans, Supplier<Optional<T>> read, Runnable discard, Reply<T> reply) {
    reading++;
    scanning += scans ? 1 : 0;
    long startNanos = env.clock().nanos();
    env.workers()
        .<Attempt<T>>runSteps(
            scans ? Lane.SCAN : Lane.READ,
            () -> {
              if (scans) {
                env.memory().breaker().checkGrowth();
              }
              return attempt(reply, read, discard);
            },
            env.loop(),
            attempt -> {
              reading--;
              scanning -= scans ? 1 : 0;
              reply.caller().delayed(RequestDelay.DISK, env.clock().nanos() - startNanos);
              settle(attempt, reply);
            });
  }

  /// The result of a read on a worker, which may find that a revision is compacted or data damaged.
  private sealed interface Attempt<T> {
    record Worked<T>(T result) implements Attempt<T> {}

    record Refused<T>(ConcordException why) implements Attempt<T> {}

    record Damaged<T>(CorruptionError what) implements Attempt<T> {}
  }

  /// On a worker. Nothing is read for a caller that has ended its call.
  private static <T> Optional<Attempt<T>> attempt(
      Reply<?> reply, Supplier<Optional<T>> step, Runnable discard) {
    try {
      if (reply.cancelled()) {
        throw new ConcordException(ErrorCode.CANCELED);
      }
      return step.get().map(Attempt.Worked::new);
    } catch (ConcordException refused) {
      discard.run();
      return Optional.of(new Attempt.Refused<>(refused));
    } catch (CorruptionError damaged) {
      discard.run();
      return Optional.of(new Attempt.Damaged<>(damaged));
    }
  }

  private <T> void settle(Attempt<T> attempt, Reply<T> reply) {
    switch (attempt) {
      case Attempt.Worked<T>(var result) -> reply.done(result);
      case Attempt.Refused<T>(var why) -> reply.failed(why);
      case Attempt.Damaged<T>(var what) -> {
        damaged.accept(what);
        reply.failed(new ConcordException(ErrorCode.CORRUPT));
      }
    }
  }
}

package io.concordkv.sim.order;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.sim.order.OrderHistory.Guard;
import io.concordkv.sim.order.OrderHistory.Write;
import io.concordkv.txn.Priority;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A client of the ordered keyspace, with one operation at a time. It records each in the
/// [OrderHistory].
final class OrderedClient {
  static final Span RECEIPTS = Span.prefix(Bytes.of("receipt/"));

  private static final List<Bytes> KEYS =
      IntStream.range(0, 12).mapToObj(i -> Bytes.of("k/" + i)).toList();

  private final OrderedKeyspace keyspace;
  private final OrderHistory history;
  private final BooleanSupplier stopped;

  /// The condition that the last read of a key suggests.
  private Guard lastRead = new Guard(KEYS.getFirst(), 0);

  OrderedClient(OrderedKeyspace keyspace, BooleanSupplier stopped) {
    this.keyspace = keyspace;
    this.stopped = stopped;
    history = keyspace.history;
  }

  void proceed() {
    if (!stopped.getAsBoolean()) {
      keyspace.later(keyspace.chance.nextBoolean() ? 3 : 150, this::act);
    }
  }

  private void act() {
    var key = keyspace.any(KEYS);
    var replica = keyspace.replica(keyspace.shardOf(key));
    int kind = keyspace.chance.nextInt(100);
    if (replica == null) {
      proceed();
    } else if (kind < 22) {
      writeInShard(replica, key);
    } else if (kind < 45) {
      commit(key);
    } else if (kind < 85) {
      read(replica, kind < 65 ? Span.of(key) : OrderedKeyspace.SHARED);
    } else if (kind < 98) {
      readAll(OrderedKeyspace.SHARED, _ -> proceed(), this::proceed);
    } else {
      replica.compact(history.earlierRevision(keyspace.chance.nextInt(100)), false, reply(_ -> {}));
    }
  }

  private <T> Reply<T> reply(Consumer<T> done) {
    return keyspace.once(
        answer -> {
          done.accept(answer);
          proceed();
        },
        this::proceed);
  }

  /// A write of `first` and of some `others`, whose receipt is in the shard of `first`.
  private Write begin(Bytes first, Predicate<Bytes> others) {
    int number = history.writes();
    var values = new TreeMap<Bytes, Bytes>();
    Stream.of(first, keyspace.any(KEYS), keyspace.any(KEYS))
        .filter(others)
        .forEach(key ->
            values.put(
                key, keyspace.chance.nextInt(6) == 0 ? Bytes.EMPTY : Bytes.of("w" + number)));
    var receipt =
        IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> RECEIPTS.key().plus(Bytes.of(number + "/" + i)))
            .filter(keyspace.keysOf(keyspace.shardOf(first)))
            .findFirst()
            .orElseThrow();
    boolean guarded = others.test(lastRead.key()) && keyspace.chance.nextBoolean();
    return history.begin(receipt, values, guarded ? lastRead : null);
  }

  private static List<Operation> operations(Write write) {
    var operations = new ArrayList<Operation>();
    operations.add(put(write.receipt, write.receipt));
    write.values.forEach((key, value) ->
        operations.add(
            value.isEmpty() ? new Operation.DeleteRange(Span.of(key), false) : put(key, value)));
    return operations;
  }

  private static Operation put(Bytes key, Bytes value) {
    return new Operation.Put(key, value, 0, false, false, false);
  }

  private static List<Compare> compares(@Nullable Guard guard) {
    return guard == null
        ? List.of()
        : List.of(
            new Compare(
                Span.of(guard.key()),
                Compare.Target.MOD,
                Compare.Result.EQUAL,
                guard.modRevision(),
                Bytes.EMPTY));
  }

  /// A `Txn` that reads the shard if its condition is false, now or in the past.
  private void writeInShard(HostedShard replica, Bytes key) {
    var write = begin(key, keyspace.keysOf(replica.id()));
    var query = RangeQuery.of(OrderedKeyspace.SHARED).at(someRevision());
    var otherwise =
        write.guard == null ? List.<Operation>of() : List.<Operation>of(new Operation.Range(query));
    long start = history.now();
    replica.write(
        new Operation.GuardedCommit(compares(write.guard), operations(write), otherwise),
        reply(answer -> {
          var result = (Result.Committed) answer.value();
          history.ended(write, result.succeeded(), result.revision());
          history.header(start, result.revision());
          if (!result.succeeded()) {
            record(replica, query, (Result.Ranged) result.results().getFirst());
          }
        }));
  }

  private void commit(Bytes key) {
    var node = keyspace.someNode();
    if (node == null) {
      proceed();
      return;
    }
    var write = begin(key, _ -> true);
    var part =
        new CommitRequest.Part(
            keyspace.router.keyspace(),
            Principal.CLUSTER,
            List.of(),
            compares(write.guard),
            operations(write));
    var id = new ByteWriter().u64(-2).u64(history.writes()).finish();
    node.transactions()
        .commit(
            CommitRequest.withoutAge(List.of(part), Priority.NORMAL, null, id, false, 1500),
            reply(outcome -> history.ended(write, outcome instanceof CommitOutcome.Committed, 0)));
  }

  /// The revision of a recent response, or mostly 0 for the newest one.
  private long someRevision() {
    return keyspace.chance.nextInt(3) == 0
        ? history.earlierRevision(keyspace.chance.nextInt(4))
        : 0;
  }

  private void read(HostedShard replica, Span span) {
    var query = RangeQuery.of(span).at(someRevision());
    boolean serializable = keyspace.chance.nextInt(3) == 0;
    long start = serializable ? OrderHistory.STALE : history.now();
    Consumer<Result.Ranged> done =
        found -> {
          history.header(start, found.revision());
          record(replica, query, found);
        };
    if (keyspace.chance.nextInt(4) > 0) {
      replica.range(query, serializable, reply(answer -> done.accept(answer.value())));
      return;
    }
    var commit =
        new Operation.GuardedCommit(List.of(), List.of(new Operation.Range(query)), List.of());
    Reply<Answer<Result>> reply =
        reply(answer ->
            done.accept((Result.Ranged) ((Result.Committed) answer.value()).results().getFirst()));
    if (serializable) {
      replica.readSerializable(commit, reply);
    } else {
      replica.write(commit, reply);
    }
  }

  private void record(HostedShard replica, RangeQuery query, Result.Ranged found) {
    var span = query.span();
    long revision = query.revision() > 0 ? query.revision() : found.revision();
    history.read(keyspace.keysOf(replica.id()).and(span::contains), revision, found.pairs());
    if (span.single()) {
      lastRead =
          new Guard(
              span.key(), found.pairs().isEmpty() ? 0 : found.pairs().getFirst().modRevision());
    }
  }

  /// Reads all shards at the newest revision, as a member does for a range.
  void readAll(Span span, Consumer<List<KeyValue>> done, Runnable failed) {
    var node = keyspace.someNode();
    if (node == null) {
      keyspace.later(50, failed);
      return;
    }
    long start = history.now();
    node.order()
        .newest(
            keyspace.router.keyspace(),
            keyspace.once(
                revision -> {
                  history.header(start, revision);
                  readShards(RangeQuery.of(span).at(revision), 0, new ArrayList<>(), done, failed);
                },
                failed));
  }

  private void readShards(
      RangeQuery query,
      int next,
      List<KeyValue> pairs,
      Consumer<List<KeyValue>> done,
      Runnable failed) {
    var shards = keyspace.router.all();
    if (next == shards.size()) {
      if (query.span().equals(OrderedKeyspace.SHARED)) {
        history.read(_ -> true, query.revision(), pairs);
      }
      done.accept(pairs);
      return;
    }
    var replica = keyspace.replica(shards.get(next).id());
    if (replica == null) {
      keyspace.later(50, failed);
      return;
    }
    replica.range(
        query,
        true,
        keyspace.once(
            answer -> {
              pairs.addAll(answer.value().pairs());
              readShards(query, next + 1, pairs, done, failed);
            },
            failed));
  }
}

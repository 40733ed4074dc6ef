package io.concordkv.sim.workload;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.sim.check.CallOutcome;
import io.concordkv.sim.check.KeyAction;
import io.concordkv.sim.check.RecordedCall;
import io.concordkv.sim.cluster.SimNode;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// A client that sends a request, waits for the response, pauses and repeats. It gives up a request
/// after a random time.
final class SimClient {
  private static final long MAX_THINK_NANOS = Duration.ofMillis(150).toNanos();
  private static final long MIN_PATIENCE_MILLIS = 500;
  private static final long MAX_PATIENCE_MILLIS = 9000;

  /// Index of the first read-only call among the calls that a client chooses from. There are
  /// `READS` of them in a row.
  private static final int FIRST_READ = 3;

  private static final int READS = 5;

  private final int number;
  private final SimClients world;
  private final SplittableRandom chance;

  /// Whether the client never writes. A reader has no open writes, so it can keep asking a deposed
  /// leader.
  private final boolean reader;

  /// Resends this client's writes. It is null if they have no idempotency keys.
  private final ResentWrite.@Nullable Client keyed;

  private @Nullable SimNode node;
  private long call;

  /// Cancels the current call.
  private Runnable cancel = () -> {};

  SimClient(int number, SimClients world, SplittableRandom chance) {
    this.number = number;
    this.world = world;
    this.chance = chance;
    reader = chance.nextInt(3) == 0;
    keyed = world.keyedClient(number, chance);
  }

  void start() {
    think();
  }

  private void think() {
    if (!world.stopped()) {
      world.after(chance.nextLong(MAX_THINK_NANOS), this::ask);
    }
  }

  private void ask() {
    var up = world.up();
    if (up.isEmpty()) {
      think();
      return;
    }
    if (node == null || node.up() == null || chance.nextInt(20) == 0) {
      node = up.get(chance.nextInt(up.size()));
    }
    var key = world.key(chance);
    switch (reader || world.onlyRead() ? FIRST_READ + chance.nextInt(READS) : chance.nextInt(12)) {
      case 0, 1, 2 -> put(key);
      case FIRST_READ, 4, 5 -> get(key);
      case 6, 7 -> getSerializable(key);
      case 8 -> delete(key);
      case 9 -> world.side(node, chance, this::think);
      default -> compareAndPut(key);
    }
  }

  private void put(String key) {
    long value = world.freshValue();
    boolean previous = chance.nextBoolean();
    var put = new Operation.Put(Bytes.of(key), value(value), 0, previous, false, false);
    write(
        key,
        new KeyAction.Put(value),
        put,
        result -> {
          var before = ((Result.PutDone) result).previous();
          return previous ? new CallOutcome.Saw(number(before)) : new CallOutcome.Done();
        });
  }

  private void delete(String key) {
    write(
        key,
        new KeyAction.Delete(),
        new Operation.DeleteRange(
            chance.nextBoolean()
                ? Span.of(Bytes.of(key))
                : RequestGenerator.numbered(Bytes.of(key), world.freshValue()),
            true),
        result -> {
          var before = ((Result.Deleted) result).previous();
          return new CallOutcome.Saw(
              before.isEmpty() ? RecordedCall.ABSENT : number(before.getFirst()));
        });
  }

  private void compareAndPut(String key) {
    long expected = world.likely(key);
    long value = world.freshValue();
    var span = Span.of(Bytes.of(key));
    var compare =
        expected == RecordedCall.ABSENT
            ? new Compare(span, Compare.Target.VERSION, Compare.Result.EQUAL, 0, Bytes.EMPTY)
            : new Compare(span, Compare.Target.VALUE, Compare.Result.EQUAL, 0, value(expected));
    var commit =
        new Operation.GuardedCommit(
            List.of(compare), puts(key, value), List.of(new Operation.Range(RangeQuery.of(span))));
    write(
        key,
        new KeyAction.CompareAndPut(expected, value),
        commit,
        result -> {
          var committed = (Result.Committed) result;
          return committed.succeeded()
              ? new CallOutcome.Saw(expected)
              : new CallOutcome.Saw(number(pair((Result.Ranged) committed.results().getFirst())));
        });
  }

  private List<Operation> puts(String key, long value) {
    var put = new Operation.Put(Bytes.of(key), value(value), 0, false, false, false);
    return world.twins()
        ? List.of(put, new Operation.Put(twin(key), value(value), 0, false, false, false))
        : List.of(put);
  }

  /// Returns a key that is only written together with `key`.
  private static Bytes twin(String key) {
    return Bytes.of("twin/" + key);
  }

  private interface Told {
    CallOutcome outcome(Result result);
  }

  private void write(String key, KeyAction action, Mutation mutation, Told told) {
    if (keyed != null) {
      writeKeyed(keyed, key, action, mutation, told);
      return;
    }
    var to = asked();
    long invoked = world.history().now();
    long mine = expectAnswer(() -> world.history().unanswered(number, key, action, invoked));
    var ask = world.writes().ask(mutation, to.id());
    var reply =
        new EndedCall<>(
            to,
            world.answers(
                ask,
                answer -> {
                  if (settle(mine)) {
                    var outcome = told.outcome(answer.value());
                    world.history().answered(number, key, action, outcome, invoked);
                    world.learnt(key, action, outcome);
                    think();
                  }
                },
                code -> {
                  if (settle(mine)) {
                    if (!neverApplied(code)) {
                      world.history().unanswered(number, key, action, invoked);
                    }
                    node = null;
                    think();
                  }
                }));
    cancel = reply::cancelWrite;
    up(to).defaultShard().write(mutation, reply);
  }

  /// The write has no deadline, so the history counts it as unknown only until its response.
  private void writeKeyed(
      ResentWrite.Client client, String key, KeyAction action, Mutation mutation, Told told) {
    long invoked = world.history().now();
    var ask = world.writes().ask(mutation, asked().id());
    var pending = world.history().pending(number, key, action, invoked);
    client.write(
        mutation,
        answer -> {
          if (answer != null) {
            var outcome = told.outcome(answer.value());
            world.writes().doneAnywhere(ask, answer.value());
            world.reads().acknowledged(answer.header().revision());
            pending.accept(outcome);
            world.learnt(key, action, outcome);
          }
          think();
        });
  }

  private void get(String key) {
    var to = asked();
    long invoked = world.history().now();
    long mine = expectAnswer(() -> {});
    var ask = world.reads().linearizable(to.name(), to.id());
    var query = RangeQuery.of(Span.of(Bytes.of(key)));
    var reply =
        new EndedCall<>(
            to,
            AsUser.root(
                Reply.<Answer<Result.Ranged>>from(
                    answer -> {
                      world.reads().ranged(ask, query, answer);
                      world.reads().acknowledged(answer.header().revision());
                      if (settle(mine)) {
                        var outcome = new CallOutcome.Saw(number(pair(answer.value())));
                        world
                            .history()
                            .answered(number, key, new KeyAction.Get(), outcome, invoked);
                        world.learnt(key, new KeyAction.Get(), outcome);
                        think();
                      }
                    },
                    _ -> {
                      if (settle(mine)) {
                        node = null;
                        think();
                      }
                    })));
    cancel = reply::cancel;
    up(to).defaultShard().range(query, false, reply);
  }

  private void getSerializable(String key) {
    var to = asked();
    var running = up(to);
    long mine = expectAnswer(() -> {});
    var store = running.defaultShard().stateMachine().store();
    var ask =
        world.reads().serializable(to.name(), to.id(), store.revision(), store.compactRevision());
    var query = RangeQuery.of(Span.of(Bytes.of(key)));
    running
        .defaultShard()
        .range(
            query,
            true,
            AsUser.root(
                Reply.<Answer<Result.Ranged>>from(
                    answer -> {
                      world.reads().ranged(ask, query, answer);
                      if (settle(mine)) {
                        think();
                      }
                    },
                    _ -> {
                      if (settle(mine)) {
                        think();
                      }
                    })));
  }

  /// Whether a write that failed with `code` has no effect, now or later.
  static boolean neverApplied(ErrorCode code) {
    return code == ErrorCode.TOO_MANY_REQUESTS || code == ErrorCode.NO_SPACE;
  }

  /// Numbers the current call and limits its duration. `givenUp` records a call without a response
  /// in time.
  private long expectAnswer(Runnable givenUp) {
    long mine = ++call;
    cancel = () -> {};
    long patience = chance.nextLong(MIN_PATIENCE_MILLIS, MAX_PATIENCE_MILLIS);
    world.after(
        Duration.ofMillis(patience).toNanos(),
        () -> {
          if (settle(mine)) {
            givenUp.run();
            cancel.run();
            node = null;
            think();
          }
        });
    return mine;
  }

  /// Whether `mine` is still the current call. Ends that call.
  private boolean settle(long mine) {
    if (mine != call) {
      return false;
    }
    call++;
    return true;
  }

  private SimNode asked() {
    return Objects.requireNonNull(node);
  }

  private static Node up(SimNode node) {
    return Objects.requireNonNull(node.up());
  }

  private static @Nullable KeyValue pair(Result.Ranged ranged) {
    return ranged.pairs().isEmpty() ? null : ranged.pairs().getFirst();
  }

  private static Bytes value(long number) {
    return Bytes.of(Long.toString(number));
  }

  private static long number(@Nullable KeyValue pair) {
    return pair == null ? RecordedCall.ABSENT : Long.parseLong(pair.value().toUtf8());
  }
}

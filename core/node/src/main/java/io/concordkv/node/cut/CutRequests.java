package io.concordkv.node.cut;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.ToLongBiFunction;
import java.util.stream.Stream;

/// The calls of this node that wait for a cut. Each keyspace has one open request, which is
/// repeated until it has a result. Calls that arrive meanwhile share the next request: the cut of
/// the open one may be older than they are. On the loop.
final class CutRequests {
  private static final Duration REPEAT = Duration.ofMillis(100);

  /// Limit of the waiting calls of one keyspace.
  private static final int MAX_CALLS = 1000;

  private final Env env;
  private final CutLinks links;
  private final LongSupplier numbers;
  private final TreeMap<Integer, Open> open = new TreeMap<>();

  private final ToLongBiFunction<Integer, Duration> suspects;

  private record Call(Duration timeout, long endNanos, Reply<List<CutPosition>> reply) {}

  private static final class Open {
    final CutMessage.Request request;
    final List<Call> served;
    final List<Call> later = new ArrayList<>();

    /// The shard that was last named as the obstacle, or 0 if none was.
    long obstacle;

    Open(CutMessage.Request request, List<Call> served) {
      this.request = request;
      this.served = new ArrayList<>(served);
    }
  }

  /// @param suspects returns the shard that probably blocks a keyspace after a wait, or 0 if there
  ///   is none
  CutRequests(
      Env env, CutLinks links, LongSupplier numbers, ToLongBiFunction<Integer, Duration> suspects) {
    this.suspects = suspects;
    this.env = env;
    this.links = links;
    this.numbers = numbers;
  }

  void add(int keyspace, Duration timeout, Reply<List<CutPosition>> reply) {
    var call = new Call(timeout, env.clock().nanos() + timeout.toNanos(), reply);
    var current = open.get(keyspace);
    if (current == null) {
      start(keyspace, List.of(call), 0);
    } else if (current.served.size() + current.later.size() < MAX_CALLS) {
      current.later.add(call);
    } else {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    }
  }

  private void start(int keyspace, List<Call> calls, long obstacle) {
    if (calls.isEmpty()) {
      open.remove(keyspace);
      return;
    }
    var next = new Open(new CutMessage.Request(numbers.getAsLong(), keyspace), calls);
    next.obstacle = obstacle;
    open.put(keyspace, next);
    repeat(next);
  }

  private void repeat(Open current) {
    int keyspace = current.request.keyspace();
    if (open.get(keyspace) != current) {
      return;
    }
    expire(current.served, current);
    expire(current.later, current);
    if (current.served.isEmpty()) {
      start(keyspace, current.later, current.obstacle);
    } else {
      links.broadcast(current.request);
      var _ = env.loop().after(REPEAT, () -> repeat(current));
    }
  }

  private void expire(List<Call> calls, Open current) {
    long now = env.clock().nanos();
    var late =
        calls.stream().filter(call -> now - call.endNanos >= 0 || call.reply.cancelled()).toList();
    calls.removeAll(late);
    for (var call : late) {
      long obstacle =
          current.obstacle != 0
              ? current.obstacle
              : suspects.applyAsLong(current.request.keyspace(), call.timeout);
      call.reply.failed(unavailable(obstacle));
    }
  }

  private static ConcordException unavailable(long obstacle) {
    var code = ErrorCode.SNAPSHOT_UNAVAILABLE;
    return new ConcordException(
        code,
        ("%s: %s did not respond in time. Check that it has a leader (`concord shard list`) and no"
                + " blocked transaction (`concord transaction list`), and that no member is overloaded")
            .formatted(code.message(), obstacle == 0 ? "a shard" : "shard " + obstacle));
  }

  void receive(CutMessage.Result result) {
    var current = open.get(result.keyspace());
    if (current == null || current.request.number() != result.number()) {
      return;
    }
    if (result.positions().isEmpty()) {
      current.obstacle = result.obstacle();
    } else {
      start(result.keyspace(), current.later, 0);
      current.served.forEach(call -> call.reply.done(result.positions()));
    }
  }

  void close() {
    var all = List.copyOf(open.values());
    open.clear();
    all.stream()
        .flatMap(each -> Stream.concat(each.served.stream(), each.later.stream()))
        .forEach(call -> call.reply.failed(new ConcordException(ErrorCode.STOPPED)));
  }
}

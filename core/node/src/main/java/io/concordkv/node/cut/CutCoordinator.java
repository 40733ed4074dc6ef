package io.concordkv.node.cut;

import io.concordkv.base.InvariantError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Timer;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cut.CutMessage.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs the attempts of [ConsistentCuts] for one keyspace, one at a time. An attempt serves all
/// requests that arrived before its start. On the loop.
final class CutCoordinator {
  /// Time limit of `PROBE`, and the longest of `DRAIN`.
  private static final Duration WAIT_LIMIT = Duration.ofSeconds(2);

  /// `DRAIN` may take this long, plus twice the duration of `PROBE`, which has waited for the same
  /// kind of work. A slower transaction is stuck, for example after a leader change. The next
  /// `PROBE` waits for it without a pause, and so without a long rest.
  private static final Duration DRAIN_MARGIN = Duration.ofMillis(500);

  /// Time limit of `HOLD` and `CONFIRM` together. Each shard adds 1 ms.
  private static final Duration HOLD_LIMIT = Duration.ofMillis(500);

  /// The round trips that each limit allows in addition.
  private static final int ROUND_TRIPS = 6;

  private static final Duration PROBE_PERIOD = Duration.ofMillis(200);

  /// The rest after an attempt, as a multiple of its pause. So readers can pause the writers of a
  /// keyspace for at most a third of the time.
  private static final int REST_FACTOR = 2;

  /// The shortest rest. Rejected transactions start their next attempt within it.
  private static final long MIN_REST_NANOS = 50_000_000;

  private final Env env;
  private final CutLinks links;
  private final int keyspace;
  private final Supplier<ShardMap> map;
  private final Duration roundTrip;
  private final LongSupplier numbers;
  private final Runnable idle;

  /// The request numbers for the next attempt, by gateway.
  private final TreeMap<Long, Long> waiting = new TreeMap<>();

  /// The running attempt, or null.
  private @Nullable Attempt attempt;

  /// Ends the current step, or the rest. Null before the first attempt.
  private @Nullable Timer timer;

  private final class Attempt {
    final long number = numbers.getAsLong();
    final long startNanos = env.clock().nanos();
    final TreeMap<Long, Long> requests = new TreeMap<>(waiting);
    final List<ShardDescriptor> shards = map.get().shardsOf(keyspace);

    /// The shards of each leader.
    final TreeMap<Long, List<Long>> leaders = new TreeMap<>();

    /// The latest reported revision of each shard.
    final TreeMap<Long, Long> revisions = new TreeMap<>();

    /// The shards that have not reported the current step.
    final TreeSet<Long> missing = new TreeSet<>();

    Step step = Step.PROBE;

    /// The time at which the probe ended and the pause of the shards began.
    long pauseStartNanos;
  }

  /// @param idle runs when no request is left
  CutCoordinator(
      Env env,
      CutLinks links,
      int keyspace,
      Supplier<ShardMap> map,
      Duration roundTrip,
      LongSupplier numbers,
      Runnable idle) {
    this.env = env;
    this.links = links;
    this.keyspace = keyspace;
    this.map = map;
    this.roundTrip = roundTrip;
    this.numbers = numbers;
    this.idle = idle;
  }

  void add(long gateway, long number) {
    if (attempt == null || !Objects.equals(attempt.requests.get(gateway), number)) {
      waiting.put(gateway, number);
    }
    if (timer == null) {
      startAttempt();
    }
  }

  private void startAttempt() {
    var next = new Attempt();
    waiting.clear();
    if (next.requests.isEmpty() || next.shards.isEmpty()) {
      idle.run();
    } else {
      attempt = next;
      start(next, Step.PROBE);
      probe(next);
    }
  }

  /// Asks all members, because any may lead a shard.
  private void probe(Attempt current) {
    if (attempt == current && current.step == Step.PROBE) {
      links.broadcast(order(current, List.copyOf(current.missing)));
      var _ = env.loop().after(PROBE_PERIOD, () -> probe(current));
    }
  }

  private void start(Attempt current, Step step) {
    current.step = step;
    current.shards.forEach(shard -> current.missing.add(shard.id()));
    current.leaders.forEach((node, shards) -> links.send(node, order(current, shards)));
    if (step != Step.CONFIRM) {
      schedule(limit(current), () -> fail(current, current.missing.first()));
    }
  }

  private CutMessage order(Attempt current, List<Long> shards) {
    return new CutMessage.Order(current.number, current.step, limit(current).toMillis(), shards);
  }

  private Duration limit(Attempt current) {
    var local =
        switch (current.step) {
          case DRAIN -> {
            var usual = DRAIN_MARGIN.plusNanos(2 * (current.pauseStartNanos - current.startNanos));
            yield usual.compareTo(WAIT_LIMIT) < 0 ? usual : WAIT_LIMIT;
          }
          case HOLD -> HOLD_LIMIT.plusMillis(current.shards.size());
          case PROBE, CONFIRM, CANCEL -> WAIT_LIMIT;
        };
    return local.plus(roundTrip.multipliedBy(ROUND_TRIPS));
  }

  void receive(long from, CutMessage.Report report) {
    var current = attempt;
    if (current == null
        || current.number != report.attempt()
        || current.step != report.step()
        || !current.missing.remove(report.shard())) {
      return;
    }
    var before = current.revisions.put(report.shard(), report.revision());
    boolean changed = current.step == Step.CONFIRM && !Objects.equals(before, report.revision());
    if (report.revision() == 0 || changed) {
      fail(current, report.shard());
      return;
    }
    if (current.step == Step.PROBE) {
      current.leaders.computeIfAbsent(from, _ -> new ArrayList<>()).add(report.shard());
    }
    if (current.missing.isEmpty()) {
      advance(current);
    }
  }

  private void advance(Attempt current) {
    switch (current.step) {
      case PROBE -> {
        current.pauseStartNanos = env.clock().nanos();
        start(current, Step.DRAIN);
      }
      case DRAIN -> start(current, Step.HOLD);
      case HOLD -> start(current, Step.CONFIRM);
      case CONFIRM -> finish(current, positions(current), 0);
      case CANCEL -> throw new InvariantError("no shard reports a cancellation");
    }
  }

  private static List<CutPosition> positions(Attempt done) {
    return done.shards.stream()
        .map(shard ->
            new CutPosition(
                shard.from(), shard.to(), Objects.requireNonNull(done.revisions.get(shard.id()))))
        .toList();
  }

  private void fail(Attempt current, long shard) {
    current.leaders.forEach((node, shards) ->
        links.send(node, new CutMessage.Order(current.number, Step.CANCEL, 0, shards)));
    // Their calls may end before their own attempt does.
    waiting.forEach((gateway, number) ->
        links.send(gateway, new CutMessage.Result(number, keyspace, List.of(), shard)));
    finish(current, List.of(), shard);
  }

  private void finish(Attempt current, List<CutPosition> positions, long obstacle) {
    attempt = null;
    current.requests.forEach((gateway, number) ->
        links.send(gateway, new CutMessage.Result(number, keyspace, positions, obstacle)));
    long pausedNanos =
        current.step == Step.PROBE ? 0 : env.clock().nanos() - current.pauseStartNanos;
    schedule(
        Duration.ofNanos(Math.max(MIN_REST_NANOS, REST_FACTOR * pausedNanos)), this::startAttempt);
  }

  private void schedule(Duration delay, Runnable task) {
    if (timer != null) {
      timer.cancel();
    }
    timer = env.loop().after(delay, task);
  }

  /// Lets the shards resume, because this node stops.
  void close() {
    if (attempt != null) {
      fail(attempt, 0);
    }
    if (timer != null) {
      timer.cancel();
    }
  }
}

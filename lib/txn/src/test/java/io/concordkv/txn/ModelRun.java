package io.concordkv.txn;

import io.concordkv.base.Bytes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/// One random run in virtual time. Messages are late, lost and reordered. Leaders change, and a
/// deposed leader continues for 50 ms.
///
/// At the end, the run replays all commits, failures and reads in the order of their commit points.
/// Each must fit the state at its point.
final class ModelRun {
  static final long MILLIS = 1_000_000;
  static final int KEYS = 16;
  private static final long DURATION = 2_000 * MILLIS;

  /// Time in which everything must end after the last fault. A record can remain for 1 s after its
  /// transaction.
  private static final long REST = 9_500 * MILLIS;

  private static final int OPERATIONS = 400;

  final SplittableRandom random;
  final Set<BrokenRule> broken;
  final List<ModelShard> shards = new ArrayList<>();
  final List<String> violations = new ArrayList<>();
  private final PriorityQueue<Event> events =
      new PriorityQueue<>(
          Comparator.comparingLong(Event::nanos).thenComparingLong(Event::sequence));
  private final List<Fact> facts = new ArrayList<>();
  private final TreeMap<Integer, Integer> commits = new TreeMap<>();
  private final List<ModelCommit> started = new ArrayList<>();
  private final List<Answered> answers = new ArrayList<>();
  private long sequence;
  long nanos;

  private record Event(long nanos, long sequence, Runnable task) {}

  private record Answered(int commit, boolean committed) {}

  enum Kind {
    READ,
    PUT,
    COMMIT,
    FAILURE
  }

  /// What a client or a log has seen, with its place in the final order.
  ///
  /// @param seen the versions of the read keys
  record Fact(
      long nanos,
      long sequence,
      Kind kind,
      Map<Integer, Integer> seen,
      List<Integer> keys,
      List<Integer> writes) {}

  ModelRun(long seed, BrokenRule... broken) {
    random = new SplittableRandom(seed);
    this.broken = EnumSet.noneOf(BrokenRule.class);
    this.broken.addAll(List.of(broken));
    int count = List.of(2, 3, 4, 6, 9).get(random.nextInt(5));
    for (int i = 0; i < count; i++) {
      shards.add(new ModelShard(this, i));
    }
  }

  boolean breaks(BrokenRule rule) {
    return broken.contains(rule);
  }

  ModelRun run() {
    var clients = new ModelClients(this);
    for (int i = 0; i < OPERATIONS; i++) {
      at(random.nextLong(DURATION), clients::start);
    }
    for (var shard : shards) {
      for (long time = pause(200); time < DURATION; time += pause(200)) {
        at(time, shard::changeLeader);
      }
    }
    while (!events.isEmpty() && events.element().nanos < DURATION + REST) {
      var event = events.remove();
      nanos = event.nanos;
      event.task.run();
    }
    check();
    return this;
  }

  /// A random time with this mean.
  private long pause(long meanMillis) {
    return (long) (-Math.log(1 - random.nextDouble()) * meanMillis * MILLIS);
  }

  /// Whether the faults are over.
  boolean rests() {
    return nanos >= DURATION;
  }

  void at(long time, Runnable task) {
    events.add(new Event(Math.max(time, nanos), ++sequence, task));
  }

  void after(long delayNanos, Runnable task) {
    at(nanos + delayNanos, task);
  }

  long between(long fromNanos, long toNanos) {
    return random.nextLong(fromNanos, toNanos);
  }

  /// Delivers a message at most once, and in any order. A loss counts as a fault: without a vote,
  /// an attempt keeps its locks until it times out.
  void send(Runnable delivery) {
    if (random.nextInt(100) != 0 || rests()) {
      after(delay(), delivery);
    }
  }

  long delay() {
    if (random.nextInt(100) == 0) {
      return between(20 * MILLIS, 400 * MILLIS);
    }
    long usual = List.of(200_000L, 400_000L, MILLIS, 3 * MILLIS).get(random.nextInt(4));
    return between(usual / 2, usual * 2);
  }

  ModelShard shardOf(int key) {
    return shards.get(key % shards.size());
  }

  long nextSequence() {
    return ++sequence;
  }

  void fact(Kind kind, Map<Integer, Integer> seen, List<Integer> keys, List<Integer> writes) {
    fact(nanos, nextSequence(), kind, seen, keys, writes);
  }

  void fact(
      long time,
      long place,
      Kind kind,
      Map<Integer, Integer> seen,
      List<Integer> keys,
      List<Integer> writes) {
    facts.add(new Fact(time, place, kind, new TreeMap<>(seen), keys, writes));
  }

  /// A new commit of a client.
  ModelCommit start(List<Integer> keys, List<Integer> writes) {
    var commit = new ModelCommit(started.size(), keys, writes);
    started.add(commit);
    return commit;
  }

  /// The decision about a commit was applied, and it writes everything.
  void committed(Bytes idempotencyKey) {
    var commit = started.get(ModelCommit.number(idempotencyKey));
    commits.merge(commit.number(), 1, Integer::sum);
    fact(Kind.COMMIT, Map.of(), commit.keys(), commit.writes());
  }

  void answered(int commit, boolean committed) {
    answers.add(new Answered(commit, committed));
  }

  int commits() {
    return commits.size();
  }

  private void check() {
    var versions = new TreeMap<Integer, Integer>();
    facts.sort(Comparator.comparingLong(Fact::nanos).thenComparingLong(Fact::sequence));
    for (var fact : facts) {
      boolean holds = fact.keys.stream().allMatch(key -> ModelCommit.holds(versions, key));
      boolean wrong =
          switch (fact.kind) {
            case READ ->
                fact.seen.entrySet().stream()
                    .anyMatch(
                        each -> !versions.getOrDefault(each.getKey(), 0).equals(each.getValue()));
            case COMMIT -> !holds;
            case FAILURE -> holds;
            case PUT -> false;
          };
      if (wrong) {
        violations.add("strict: " + fact);
      }
      fact.writes.forEach(key -> versions.merge(key, 1, Integer::sum));
    }
    commits.forEach((commit, times) -> {
      if (times > 1) {
        violations.add("idempotent: commit " + commit + " took effect " + times + " times");
      }
    });
    for (var answer : answers) {
      if (answer.committed != commits.containsKey(answer.commit)) {
        violations.add("answer: " + answer);
      }
    }
    for (int key = 0; key < KEYS; key++) {
      int stored = shardOf(key).leader().version(key);
      if (stored != versions.getOrDefault(key, 0)) {
        violations.add(
            "atomic: key " + key + " was written " + stored + " times, not " + versions.get(key));
      }
    }
    for (var shard : shards) {
      if (!shard.leader().intents().isEmpty() || !shard.leader().records().isEmpty()) {
        violations.add("ends: shard " + shard.id() + " has intents or records");
      }
    }
  }
}

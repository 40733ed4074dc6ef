package io.concordkv.sim.standby;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Event;
import io.concordkv.node.standby.StandbyStatus;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/// The responses that clients got from both clusters, and the checks of them.
final class PairHistory {
  private final Simulation simulation;

  /// The time of the first response of each generation.
  private final TreeMap<Long, Long> openedNanos = new TreeMap<>();

  /// The revisions that each failover has promised, by the generation that it ended.
  private final TreeMap<Long, Map<String, Long>> promises = new TreeMap<>();

  private final TreeMap<String, List<String>> meanings = new TreeMap<>();
  final List<Write> writes = new ArrayList<>();

  record Place(String keyspace, Bytes key) {}

  /// A put or a commit. No other write has one of its keys.
  static final class Write {
    final List<Place> places;

    /// The generation that acknowledged it, or -1 if none did.
    long generation = -1;

    long revision = Long.MAX_VALUE;

    Write(List<Place> places) {
      this.places = places;
    }
  }

  PairHistory(Simulation simulation) {
    this.simulation = simulation;
  }

  /// A primary has served a request that began at `startNanos`.
  void served(long generation, long startNanos) {
    openedNanos.putIfAbsent(generation, simulation.nanos());
    // The first start of replication raises the generation without a change of the primary.
    Violation.unless(
        openedNanos.tailMap(Math.max(1, generation) + 1).values().stream()
            .allMatch(opened -> opened >= startNanos),
        "standby.one-primary",
        () -> "generation " + generation + " serves after its successor");
  }

  void failsOver(StandbyStatus status) {
    var revisions = new TreeMap<String, Long>();
    status.shards().forEach(shard -> revisions.put(shard.keyspace(), shard.revision()));
    promises.put(status.generation(), revisions);
  }

  int failovers() {
    return promises.size();
  }

  /// Whether no failover was allowed to lose the write.
  boolean mustExist(Write write) {
    var promise = promises.get(Math.max(1, write.generation));
    return write.generation >= 0
        && (promise == null
            || write.revision <= promise.getOrDefault(write.places.getFirst().keyspace, 0L));
  }

  void saw(String keyspace, long revision, List<Event> events) {
    var meaning = events.stream().map(each -> each.kind() + " " + each.pair()).toList();
    var before = meanings.putIfAbsent(keyspace + "@" + revision, meaning);
    Violation.unless(
        before == null || before.equals(meaning),
        "standby.prefix",
        () -> "revision %d of %s was %s, and is %s".formatted(revision, keyspace, before, meaning));
  }

  /// @param versions the final version of each existing key
  void checkWrites(Map<Place, Long> versions) {
    for (var write : writes) {
      var found = write.places.stream().map(place -> versions.getOrDefault(place, 0L)).toList();
      Supplier<String> what =
          () -> write.places + " of generation " + write.generation + " have the versions " + found;
      Violation.unless(found.stream().distinct().count() == 1, "standby.atomic", what);
      Violation.unless(found.getFirst() <= 1, "standby.switchover", what);
      Violation.unless(found.getFirst() == 1 || !mustExist(write), "standby.loss", what);
    }
  }
}

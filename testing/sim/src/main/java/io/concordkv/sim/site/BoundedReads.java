package io.concordkv.sim.site;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.CallerCredentials;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;

/// Reads with a bounded staleness at random replicas. A response must have each revision that any
/// replica had applied when the bound began.
final class BoundedReads {
  static final String STALENESS = "read.staleness";

  private static final Duration PAUSE = Duration.ofMillis(15);
  private static final long MILLION = 1_000_000;

  private final Simulation simulation;
  private final SimCluster cluster;
  private final SwarmConfig swarm;
  private final SplittableRandom chance;

  /// For each shard, its highest revision by the time of the simulation.
  private final TreeMap<Long, TreeMap<Long, Long>> revisions = new TreeMap<>();

  private boolean stopped;

  BoundedReads(Simulation simulation, SimCluster cluster, SwarmConfig swarm) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.swarm = swarm;
    chance = simulation.random("boundedReads");
  }

  void start() {
    if (stopped) {
      return;
    }
    var replicas =
        cluster.serving().stream()
            .flatMap(node -> Objects.requireNonNull(node.up()).hosted().stream())
            .toList();
    replicas.forEach(shard ->
        history(shard)
            .merge(simulation.nanos(), shard.stateMachine().store().revision(), Math::max));
    if (!replicas.isEmpty()) {
      var shard = replicas.get(chance.nextInt(replicas.size()));
      long roundTripNanos = swarm.maxRoundTrip().toNanos();
      // The second read has a bound below the time that the confirmation of the first has
      // travelled.
      read(
          shard,
          1 + chance.nextLong(roundTripNanos << chance.nextInt(6)),
          () -> read(shard, roundTripNanos / 50, () -> {}));
    }
    simulation.world().after(PAUSE, this::start);
  }

  void stop() {
    stopped = true;
  }

  private NavigableMap<Long, Long> history(HostedShard shard) {
    return revisions.computeIfAbsent(shard.id(), _ -> new TreeMap<>());
  }

  private void read(HostedShard shard, long boundNanos, Runnable then) {
    // A slow clock stretches the bound.
    var known =
        history(shard)
            .floorEntry(
                simulation.nanos() - boundNanos * MILLION / (MILLION - swarm.maxClockRate()));
    shard.range(
        RangeQuery.of(Span.of(Bytes.of("any"))),
        false,
        new Reader(boundNanos, known == null ? 0 : known.getValue(), then));
  }

  private static final class Reader extends Caller implements Reply<Answer<Result.Ranged>> {
    private final long boundNanos;
    private final long leastRevision;
    private final Runnable then;

    Reader(long boundNanos, long leastRevision, Runnable then) {
      this.then = then;
      this.boundNanos = boundNanos;
      this.leastRevision = leastRevision;
    }

    @Override
    public Caller caller() {
      return this;
    }

    @Override
    public CallerCredentials credentials() {
      return new CallerCredentials.Certificate(AuthUser.ROOT);
    }

    @Override
    public long maxStalenessNanos() {
      return boundNanos;
    }

    @Override
    public void done(Answer<Result.Ranged> answer) {
      long revision = answer.value().revision();
      Violation.unless(
          revision >= leastRevision,
          STALENESS,
          () ->
              "a read has revision %d, but %d is older than its bound of %d ns"
                  .formatted(revision, leastRevision, boundNanos));
      then.run();
    }

    @Override
    public void failed(ConcordException error) {}
  }
}

package io.concordkv.sim.liveness;

import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.testkit.SimEnv;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;

/// Disks that hang or crawl.
public final class DiskFailures {
  private static final Duration FOR_EVER = Duration.ofHours(1);

  /// The longest operation of a crawling disk, in tenths of an election timeout.
  private static final int CRAWL_TENTHS = 25;

  private final SimCluster cluster;
  private final Duration electionTimeout;

  public DiskFailures(SimCluster cluster, SwarmConfig swarm) {
    this.cluster = cluster;
    electionTimeout = swarm.config().electionTimeout();
  }

  public List<PartialFailure> all() {
    return List.of(DiskFailures::hangLog, DiskFailures::hangDisk, this::crawl);
  }

  private static PartialFailure.Active hangLog(SimNode victim, SplittableRandom chance) {
    env(victim).stallLog(FOR_EVER);
    return new PartialFailure.Active(
        "the log of " + victim.name() + " hangs", List.of(victim), env(victim)::resume);
  }

  private static PartialFailure.Active hangDisk(SimNode victim, SplittableRandom chance) {
    env(victim).stallDisk(FOR_EVER);
    return new PartialFailure.Active(
        "the disk of " + victim.name() + " hangs", List.of(victim), env(victim)::resume);
  }

  /// A member with a slow disk still has to serve.
  private PartialFailure.Active crawl(SimNode victim, SplittableRandom chance) {
    var slow = chance.nextBoolean() ? List.of(victim) : cluster.up();
    long nanos = electionTimeout.toNanos() * chance.nextInt(1, CRAWL_TENTHS + 1) / 10;
    var envs = slow.stream().map(DiskFailures::env).toList();
    envs.forEach(env -> env.slowWork(nanos));
    return new PartialFailure.Active(
        "the disks of %s take up to %d ms"
            .formatted(slow.stream().map(SimNode::name).toList(), nanos / 1_000_000),
        List.of(),
        () -> envs.forEach(env -> env.slowWork(0)));
  }

  private static SimEnv env(SimNode node) {
    return Objects.requireNonNull(node.env());
  }
}

package io.concordkv.sim.liveness;

import io.concordkv.node.Node;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.violation.Violation;
import io.concordkv.sim.workload.EmptyWrites;
import io.concordkv.sim.workload.RenewedLease;
import io.concordkv.sim.workload.SimClients;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Checks both bounds of the time of leases while all logs are slow and always have a write.
final class SlowDiskLeases {
  /// A lease without renewals ends after its TTL, and not much later.
  static final String TIME = "liveness.lease-time";

  private static final int SYNC_TIMEOUTS = 2;

  /// The syncs that the revocation may wait for.
  private static final int COMMIT_SYNCS = 4;

  private final Simulation simulation;
  private final SimCluster cluster;
  private final SimClients clients;
  private final Predicate<BooleanSupplier> await;

  SlowDiskLeases(
      Simulation simulation,
      SimCluster cluster,
      SimClients clients,
      Predicate<BooleanSupplier> await) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.clients = clients;
    this.await = await;
  }

  /// Needs a calm cluster.
  void run(SwarmConfig swarm, long ttlSeconds) {
    var electionTimeout = swarm.config().electionTimeout();
    var leader = Objects.requireNonNull(cluster.leader());
    long term = term(leader);
    long startNanos = simulation.nanos();
    var abandoned = new RenewedLease(clients, leader, ttlSeconds, 1);
    var renewed = new RenewedLease(clients, leader, ttlSeconds, 2);
    if (!await.test(() -> abandoned.isAnswered() && renewed.isAnswered())
        || !abandoned.isGranted()) {
      return;
    }
    var ttl = Duration.ofSeconds(ttlSeconds);
    var sync = electionTimeout.multipliedBy(SYNC_TIMEOUTS);
    long driftNanos = 2 * ttl.toMillis() * swarm.maxClockRate();
    long earliestNanos = startNanos + ttl.toNanos() - driftNanos;
    long latestNanos =
        simulation.nanos() + ttl.toNanos() / 4 * 5 + driftNanos + COMMIT_SYNCS * sync.toNanos();
    slowLogs(sync);
    while (!abandoned.hasEnded() && simulation.nanos() < latestNanos) {
      EmptyWrites.sendIfIdle(leader, new TreeSet<>(Set.of(Node.GROUP)));
      renewed.renew(leader);
      simulation.runFor(electionTimeout.dividedBy(4));
    }
    slowLogs(Duration.ZERO);
    Supplier<String> state =
        () ->
            "with syncs of %s, a lease of %s %s after %s"
                .formatted(
                    sync,
                    ttl,
                    abandoned.hasEnded() ? "has ended" : "still lives",
                    Duration.ofNanos(simulation.nanos() - startNanos));
    Violation.unless(simulation.nanos() >= earliestNanos, TIME, state);
    // A new leader starts all leases anew.
    if (term(leader) == term) {
      simulation.reached("liveness/slow-disks");
      Violation.unless(abandoned.hasEnded(), TIME, state);
      Violation.unless(
          !renewed.hasEnded(),
          LivenessDrill.LEASE,
          () -> "all disks are slow, and a renewed lease has ended");
    }
    simulation.runFor(sync.multipliedBy(2));
  }

  private void slowLogs(Duration sync) {
    cluster.up().forEach(member -> Objects.requireNonNull(member.env()).slowLog(sync));
  }

  private static long term(SimNode member) {
    var node = member.up();
    return node == null ? -1 : node.defaultShard().replica().status().hardState().term();
  }
}

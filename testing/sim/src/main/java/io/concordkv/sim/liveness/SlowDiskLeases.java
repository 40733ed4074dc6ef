package io.concordkv.sim.liveness;

import io.concordkv.node.Node;
import io.concordkv.raft.RaftStatus;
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
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/// Checks both bounds of the time of leases while all logs are slow and always have a write.
final class SlowDiskLeases {
  /// A lease without renewals ends after its TTL, and not much later.
  static final String TIME = "liveness.lease-time";

  private static final int SYNC_TIMEOUTS = 2;

  /// The syncs that the commit of one entry may take.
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
    long dueNanos = simulation.nanos() + ttl.toNanos() / 4 * 5 + driftNanos;
    Consumer<BooleanSupplier> runWhile =
        condition -> {
          while (!abandoned.hasEnded() && condition.getAsBoolean()) {
            EmptyWrites.sendIfIdle(leader, new TreeSet<>(Set.of(Node.GROUP)));
            renewed.renew(leader);
            simulation.runFor(electionTimeout.dividedBy(4));
          }
        };
    slowLogs(sync);
    runWhile.accept(() -> simulation.nanos() < dueNanos);
    // The revocation is in the log now, but a small window passes the entries before it one by one.
    long dueIndex = read(leader, status -> status.last().index());
    runWhile.accept(() -> simulation.nanos() < dueNanos + COMMIT_SYNCS * sync.toNanos());
    long waiting = dueIndex - committed(leader);
    long latestNanos = simulation.nanos() + waiting * COMMIT_SYNCS * sync.toNanos();
    runWhile.accept(() -> committed(leader) < dueIndex && simulation.nanos() < latestNanos);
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
    return read(member, status -> status.hardState().term());
  }

  private static long committed(SimNode member) {
    return read(member, status -> status.hardState().committed());
  }

  /// Returns a number of the default shard's status, or -1 if the member is down.
  private static long read(SimNode member, ToLongFunction<RaftStatus> number) {
    var node = member.up();
    return node == null ? -1 : number.applyAsLong(node.defaultShard().replica().status());
  }
}

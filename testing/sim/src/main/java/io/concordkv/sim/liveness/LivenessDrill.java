package io.concordkv.sim.liveness;

import io.concordkv.node.Node;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Role;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.oracle.ConfigurationCheck;
import io.concordkv.sim.violation.Violation;
import io.concordkv.sim.workload.EmptyWrites;
import io.concordkv.sim.workload.RenewedLease;
import io.concordkv.sim.workload.SimClients;
import io.concordkv.testkit.Simulation;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Checks that a healthy majority serves while one [PartialFailure] lasts.
///
/// 1. The drill waits until all shards are calm, and grants a lease.
/// 2. It starts a failure that the seed chooses.
/// 3. For twice the time of the lease, clients of the healthy members renew it and write to each
///    shard.
/// 4. Then each shard with a healthy majority must accept a write, and have a healthy leader.
/// 5. In half of the runs, [SlowDiskLeases] follows.
public final class LivenessDrill {
  /// A shard with a healthy majority accepts writes.
  public static final String WRITES = "liveness.writes";

  /// A lease that a client keeps renewing does not end.
  public static final String LEASE = "liveness.lease";

  /// An impaired member does not stay the leader of a healthy majority.
  public static final String LEADER = "liveness.leader";

  /// One failure causes only a few elections.
  public static final String ELECTIONS = "liveness.elections";

  private static final int MAX_TERMS = 4;

  /// The time of the lease beyond two seconds, in election timeouts.
  private static final int LEASE_TIMEOUTS = 10;

  private static final int RENEWALS = 3;
  private static final int WRITES_PER_RENEWAL = 3;

  private final Simulation simulation;
  private final SimCluster cluster;
  private final SimClients clients;
  private final SwarmConfig swarm;
  private final Predicate<BooleanSupplier> await;
  private final List<PartialFailure> failures;
  private final SplittableRandom chance;

  /// @param await runs the simulation until a condition holds, and returns false if it does not in
  ///   time
  public LivenessDrill(
      Simulation simulation,
      SimCluster cluster,
      SimClients clients,
      SwarmConfig swarm,
      Predicate<BooleanSupplier> await,
      List<PartialFailure> failures) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.clients = clients;
    this.swarm = swarm;
    this.await = await;
    this.failures = failures;
    chance = simulation.random("liveness");
  }

  /// Does nothing in a cluster that has lost a member, or that does not become calm.
  public void run() {
    if (cluster.sound().size() < cluster.members().size() || !await.test(this::isCalm)) {
      return;
    }
    var members = cluster.members();
    var leader = Objects.requireNonNull(cluster.leader());
    var ttl = swarm.config().electionTimeout().multipliedBy(LEASE_TIMEOUTS).plusSeconds(2);
    var lease = new RenewedLease(clients, leader, ttl.toSeconds());
    var _ = await.test(lease::isAnswered);
    var before = leaders();
    var victim = chance.nextInt(4) > 0 ? leader : members.get(chance.nextInt(members.size()));
    var failure = failures.get(chance.nextInt(failures.size())).begin(victim, chance);
    if (failure == null) {
      return;
    }
    simulation.reached("liveness/drill");
    var healthy = members.stream().filter(node -> !failure.impaired().contains(node)).toList();
    var serving = healthy.stream().filter(node -> !node.witness()).toList();
    var shards = new TreeSet<>(before.keySet());
    shards.removeIf(shard -> !hasMajority(Objects.requireNonNull(before.get(shard)), healthy));
    for (int step = 0; step < 2 * RENEWALS * WRITES_PER_RENEWAL && !serving.isEmpty(); step++) {
      var node = serving.get(chance.nextInt(serving.size()));
      serving.forEach(each -> EmptyWrites.sendIfIdle(each, new TreeSet<>(shards)));
      simulation.runFor(ttl.dividedBy(RENEWALS * WRITES_PER_RENEWAL));
      if (step % WRITES_PER_RENEWAL == 0) {
        lease.renew(node);
      }
    }
    Violation.unless(
        !lease.hasEnded() || !shards.contains(Node.GROUP),
        LEASE,
        () -> failure.name() + ", and a renewed lease has ended");
    expectWrites(failure, serving, new TreeSet<>(shards));
    var after = leaders();
    shards.forEach(shard -> expectLeader(failure, shard, before.get(shard), after.get(shard)));
    failure.end().run();
    simulation.runFor(swarm.config().requestTimeout());
    if (chance.nextBoolean()
        && cluster.sound().size() == cluster.members().size()
        && await.test(this::isCalm)) {
      new SlowDiskLeases(simulation, cluster, clients, await).run(swarm, ttl.toSeconds());
    }
  }

  private void expectWrites(PartialFailure.Active failure, List<SimNode> nodes, Set<Long> waiting) {
    var retryNanos = new long[] {simulation.nanos()};
    boolean written =
        await.test(() -> {
          if (simulation.nanos() >= retryNanos[0]) {
            retryNanos[0] = simulation.nanos() + swarm.config().electionTimeout().toNanos();
            nodes.forEach(node -> EmptyWrites.sendIfIdle(node, waiting));
          }
          return waiting.isEmpty();
        });
    Violation.unless(
        written,
        WRITES,
        () -> failure.name() + ", and the shards " + waiting + " accept no write: " + leaders());
  }

  private static void expectLeader(
      PartialFailure.Active failure,
      long shard,
      @Nullable RaftStatus before,
      @Nullable RaftStatus after) {
    if (before == null || after == null) {
      return;
    }
    Violation.unless(
        failure.impaired().stream().noneMatch(node -> node.id() == after.id()),
        LEADER,
        () -> "%s, and it still leads shard %d: %s".formatted(failure.name(), shard, after));
    long terms = after.hardState().term() - before.hardState().term();
    Violation.unless(
        terms <= MAX_TERMS,
        ELECTIONS,
        () -> "%s, and shard %d has had %d elections".formatted(failure.name(), shard, terms));
  }

  /// Whether `nodes` are a quorum of the group, and one of them may lead it.
  private static boolean hasMajority(RaftStatus leader, List<SimNode> nodes) {
    var ids = nodes.stream().map(SimNode::id).toList();
    return ConfigurationCheck.quorum(leader.configuration(), ids::contains)
        && ids.stream().anyMatch(leader.configuration()::mayLead);
  }

  /// The status of the leader with the highest term, by shard.
  private Map<Long, RaftStatus> leaders() {
    var leaders = new TreeMap<Long, RaftStatus>();
    for (var member : cluster.up()) {
      for (var shard : Objects.requireNonNull(member.up()).hosted()) {
        var status = shard.replica().status();
        if (status.role() == Role.LEADER) {
          leaders.merge(
              shard.id(), status, (a, b) -> a.hardState().term() > b.hardState().term() ? a : b);
        }
      }
    }
    return leaders;
  }

  private boolean isCalm() {
    var leaders = leaders();
    return leaders.containsKey(Node.GROUP)
        && cluster.members().stream().allMatch(node -> node.up() != null)
        && leaders.values().stream()
            .allMatch(leader ->
                leader.applied() == leader.last().index()
                    && !leader.configuration().joint()
                    && leader.followers().values().stream()
                        .allMatch(each ->
                            each.match() == leader.applied() && !each.state().equals("LOST")));
  }
}

package io.concordkv.sim.shadow;

import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import io.concordkv.shadow.ShadowMessages;
import io.concordkv.shadow.ShadowReports;
import io.concordkv.sim.standby.SimSite;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The stores of one run, their clients, and the invariants.
///
/// Clients ignore every instruction: they write wherever a client has ever been sent.
final class MigrationWorld {
  /// The documented time in which a replicator may miss a change of a member that then stops.
  private static final long BLIND_NANOS = Duration.ofSeconds(3).toNanos();

  /// The same for a member that starts again.
  private static final long RESTART_BLIND_NANOS = Duration.ofSeconds(10).toNanos();

  private static final Duration TICK = Duration.ofMillis(50);

  final Simulation simulation;
  final RandomGenerator random;
  final Consumer<String> story;
  final SimSite site;
  final List<EtcdModel> clusters = new ArrayList<>();

  /// The addresses of etcd that clients know.
  final Set<String> exposed = new TreeSet<>();

  /// The time of each acknowledged write, by key.
  final Map<String, Long> acknowledged = new LinkedHashMap<>();

  /// The latest committed state.
  ShadowStatus status = ShadowStatus.getDefaultInstance();

  boolean rollbackWanted;

  /// From a forced rollback on, the runbook keeps clients away from ConcordKV.
  boolean forced;

  long startedNanos;
  long returnedNanos;
  private final Map<String, Integer> lateRenewals = new TreeMap<>();

  /// The acknowledged writes of etcd while the keyspace was open.
  private final Map<String, Long> lost = new LinkedHashMap<>();

  private boolean unobservable;
  private int writes;

  /// Chooses the commands whose responses are lost. Null in nine of ten seeds, which lose none.
  private final @Nullable RandomGenerator losses;

  MigrationWorld(long seed, Consumer<String> lines) {
    simulation = new Simulation(seed).withoutFaultSites();
    random = simulation.random("migration");
    losses = seed % 10 == 4 ? simulation.random("lost responses") : null;
    story = line -> lines.accept(simulation.nanos() / 1_000_000 + " ms: " + line);
    site =
        new SimSite(
            simulation,
            "concord",
            random.nextInt(6) == 0 ? 3 : 1,
            NodeConfig.builder().wal(SimSite.SMALL_LOG).build());
    expose(addCluster(List.of()));
    site.start();
    simulation.observe(this::readStatus);
    simulation.world().post(this::tick);
  }

  /// Whether the response to `command` is lost, although it takes effect. That is most frequent for
  /// those that open or close the keyspace.
  boolean losesResponse(ShadowCommand command) {
    boolean decisive =
        command instanceof ShadowCommand.Update update
            && (update.mode() == ShadowMode.OPEN) != isOpen();
    return losses != null && losses.nextInt(decisive ? 2 : 20) == 0;
  }

  EtcdModel addCluster(List<String> keys) {
    clusters.add(
        new EtcdModel(
            clusters.size() + 1L,
            random.nextInt(4, 8),
            random.nextInt(3) == 0 ? 1 : 3,
            keys,
            simulation.nanos()));
    return clusters.getLast();
  }

  void expose(EtcdModel etcd) {
    etcd.members.forEach(member -> exposed.add(member.address()));
  }

  ShadowReport report() {
    return status.getReport();
  }

  EtcdModel cluster(long id) {
    return clusters.get((int) Math.max(0, id - 1));
  }

  EtcdModel old() {
    return cluster(report().getOldEtcd().getCluster());
  }

  boolean isOpen() {
    return status.getMode().equals(ShadowMode.OPEN.name());
  }

  <T> T any(List<T> items) {
    return items.get(random.nextInt(items.size()));
  }

  private void readStatus() {
    if (!simulation.lastRan().startsWith(site.name)) {
      return;
    }
    for (var node : site.nodes()) {
      var shard = node.defaultShard();
      if (shard.stateMachine().tables().shadow().version() > status.getVersion()) {
        var before = report();
        status = ShadowMessages.status(shard.shadow().current());
        checkTransition(before);
      }
    }
  }

  private void checkTransition(ShadowReport before) {
    var report = report();
    if (before.getPhase() != report.getPhase() || before.getReversed() != report.getReversed()) {
      story.accept("the shadow is " + ShadowReports.phase(report));
      returnedNanos = simulation.nanos();
    }
    Violation.unless(
        report.getLossesCount() >= before.getLossesCount(),
        "shadow.loss-kept",
        "a recorded loss is gone");
    Violation.unless(
        rollbackWanted || !status.getMode().equals(ShadowMode.CLOSED.name()),
        "shadow.direction",
        "the keyspace is closed, but nobody has asked for a rollback");
    if (report.getLossesCount() > 0) {
      simulation.reached("shadow/loss");
    }
  }

  /// The members at which clients can change data.
  List<EtcdModel.Server> writable() {
    return clusters.stream()
        .flatMap(each -> each.members.stream())
        .filter(
            member -> member.serves() && !member.isFenced() && exposed.contains(member.address()))
        .toList();
  }

  private void tick() {
    simulation.world().after(TICK, this::tick);
    var writable = writable();
    for (var member : writable) {
      Violation.unless(
          !isOpen() || forced || member.cluster().tampered,
          "shadow.one-store",
          () -> "the keyspace and " + member.address() + " both accept writes");
    }
    for (var etcd : clusters) {
      if (etcd.members.stream().anyMatch(member -> exposed.contains(member.address()))) {
        etcd.renewedNanos = simulation.nanos();
      }
      etcd.expireLease(simulation.nanos());
    }
    if (!writable.isEmpty() && random.nextInt(isOpen() ? 2 : 60) == 0) {
      writeEtcd(any(writable));
    }
    if (status.getVersion() != 0 && !forced && random.nextInt(20) == 0) {
      var key = "k" + writes++;
      site.any()
          .ifPresent(node ->
              node.defaultShard()
                  .write(
                      SiteKeyspace.put(key),
                      Reply.from(_ -> acknowledged.put(key, simulation.nanos()), _ -> {})));
    }
  }

  private void writeEtcd(EtcdModel.Server member) {
    var key = "e" + writes++;
    member.cluster().put(key);
    acknowledged.put(key, simulation.nanos());
    if ((member.cluster().tampered || isForcedToOldEtcd())
        && (ShadowReports.hasClients(report()) || report().getPhase() == Phase.FENCING)) {
      story.accept(member.address() + " accepts " + key);
      lost.put(key, simulation.nanos());
      unobservable |=
          report().getOldEtcd().getStopped()
              || (!report().getReversed() && isOpen() && report().getRunningMembersCount() == 0);
    }
  }

  /// A member of etcd stops or moves.
  void noteStop() {
    unobservable |=
        !lost.isEmpty()
            && lost.values().stream().allMatch(nanos -> simulation.nanos() - nanos < BLIND_NANOS);
  }

  /// A command has exited with 0 for a store that had to have all writes up to `nanos`.
  void checkComplete(List<String> keys, long nanos, String command) {
    var present = new HashSet<>(keys);
    acknowledged.forEach((key, at) -> {
      boolean excused =
          at > nanos || (lost.containsKey(key) && (unobservable || nanos - at < BLIND_NANOS));
      Violation.unless(
          excused || present.contains(key),
          "shadow.no-loss",
          () -> command + " has exited with 0, but " + key + " is missing");
    });
  }

  /// One renewal of each replicator may be on its way when a rollback is forced, and one be late.
  void checkRenewal(EtcdModel etcd, SimProcess replicator) {
    Violation.unless(
        report().getEarlierMarkersList().containsAll(etcd.roles)
            || lateRenewals.merge(replicator.name(), 1, Integer::sum) <= 2,
        "shadow.leases",
        "a replicator renews leases after a forced rollback");
  }

  void checkStopped() {
    var known = report().getMemberAddressesList();
    for (var member : old().members) {
      Violation.unless(
          simulation.nanos() - startedNanos < RESTART_BLIND_NANOS
              || !exposed.contains(member.address())
              || (isForcedToOldEtcd() && !known.contains(member.address()))
              || !(member.running || member.restarting),
          "shadow.stopped",
          "the switch has exited with 0, but " + member.address() + " runs or restarts");
    }
  }

  /// While ConcordKV is down, such a rollback leaves no record there. Other commands then see no
  /// more of it than of a fence that was lifted by hand, and only at the addresses that they know.
  private boolean isForcedToOldEtcd() {
    return forced && !report().getReversed();
  }
}

package io.concordkv.sim.operator;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.InvariantError;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.standby.StandbyStatus;
import io.concordkv.sim.engine.EngineReport;
import io.concordkv.sim.engine.EngineSim;
import io.concordkv.sim.standby.SimSite;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// One seed: an operator sends commands in any order to two clusters, while clients write to both.
///
/// Any command may be refused. Both clusters are read after each command, and after the writes that
/// follow it. These readings and all reports of success must agree with the acknowledged writes.
public final class OperatorRun {
  private static final int COMMANDS = 30;
  private static final String ONE_PRIMARY = "operator.one-primary";

  /// Both clusters hear of each other in this time, also after lost calls.
  private static final Duration CONTACT = Duration.ofSeconds(5);

  private final Simulation simulation;
  private final RandomGenerator random;
  private final Consumer<String> story;
  private final List<SiteOperator> sites;
  private final KeyWriters writers;
  private final NodeConfig config;

  /// Every fourth seed has no standby, so that it ends with [CopiedDisks].
  private final boolean pairs;

  private int accepted;

  private OperatorRun(long seed, Consumer<String> lines) {
    simulation = new Simulation(seed).withoutFaultSites();
    story = line -> lines.accept(simulation.nanos() / 1_000_000 + " ms: " + line);
    random = simulation.random("operator");
    pairs = seed % 4 != 3;
    var limits = BackgroundLimits.builder().journalBytes(random.nextInt(5) == 0 ? 2048 : 1 << 30);
    config = NodeConfig.builder().wal(SimSite.SMALL_LOG).background(limits.build()).build();
    var clusters =
        Stream.of("east", "west")
            .map(name ->
                new OperatedCluster(simulation, name, random.nextInt(4) == 0 ? 3 : 1, config))
            .toList();
    clusters.getFirst().site.pairWith(clusters.getLast().site);
    sites = clusters.stream().map(each -> new SiteOperator(each, random, story)).toList();
    writers = new KeyWriters(simulation, clusters);
  }

  /// Runs many seeds: `OperatorRun SEEDS`, as [EngineSim].
  public static void main(String[] arguments) throws InterruptedException {
    EngineSim.main(
        arguments,
        new EngineSim.Swarm(
            "operator",
            "make sim-operator",
            Stream.of(OperatorCommand.values()).map(each -> "operator/" + each).toList(),
            (seed, _) -> run(seed, _ -> {}),
            (seed, _, story) -> run(seed, story)));
  }

  /// @param story gets a line for each command and report
  public static EngineReport run(long seed, Consumer<String> story) {
    var run = new OperatorRun(seed, story);
    Violation violation = null;
    try {
      run.operate();
    } catch (Violation found) {
      violation = found;
    } catch (RuntimeException | InvariantError | CorruptionError failure) {
      violation = new Violation("operator.crash", failure.toString(), failure);
    }
    var sizes =
        run.sites.stream()
            .map(each -> String.valueOf(each.cluster.site.envs().size()))
            .collect(Collectors.joining("+"));
    var simulation = run.simulation;
    return new EngineReport(
        seed,
        sizes,
        simulation.trace(),
        simulation.nanos(),
        run.writers.acknowledged,
        0,
        run.accepted,
        0,
        simulation.marks(),
        violation);
  }

  /// A time of the wall clock as in the story. A simulation begins at midnight.
  static long shown(long millis) {
    return millis % Duration.ofDays(1).toMillis();
  }

  private SiteOperator peerOf(SiteOperator site) {
    return sites.get(1 - sites.indexOf(site));
  }

  private void operate() {
    sites.forEach(each -> each.cluster.site.start());
    simulation.runFor(Duration.ofSeconds(3));
    audit();
    for (var site : sites) {
      if (random.nextInt(4) > 0) {
        step(site, OperatorCommand.SCHEDULE);
      }
    }
    var commands =
        OperatorCommand.draw(random).stream()
            .filter(each -> pairs || each != OperatorCommand.FOLLOW)
            .toList();
    for (int i = 0; i < COMMANDS; i++) {
      step(sites.get(random.nextInt(2)), commands.get(random.nextInt(commands.size())));
    }
    sites.forEach(each -> step(each, OperatorCommand.RETURN_TARGET));
    work(CONTACT);
    for (var site : sites) {
      site.promises.checkNewest();
      site.promises.checkEarlier();
      site.promises.checkNoFork();
    }
    if (sites.stream().allMatch(each -> each.cluster.status().role() == PairRole.ALONE)
        && sites.getFirst().cluster.read().filter(OperatorRun::mayAdopt).isPresent()) {
      new CopiedDisks(simulation, sites.getFirst(), config, this::work, story).run();
    }
    for (var site : sites) {
      if (ClonedPrimary.isIntact(site.cluster, peerOf(site).cluster)) {
        ClonedPrimary.run(simulation, site.cluster, peerOf(site).cluster, story);
        // The handover shows whether the standby has a key of the clone.
        step(site, OperatorCommand.SWITCHOVER);
        return;
      }
    }
  }

  /// An empty cluster cannot adopt the repository of its predecessor.
  private static boolean mayAdopt(Map<String, Set<String>> keys) {
    return keys.size() > 1 || keys.values().stream().anyMatch(each -> !each.isEmpty());
  }

  private void step(SiteOperator site, OperatorCommand command) {
    boolean cut =
        random.nextInt(8) == 0
            && switch (command) {
              case FOLLOW, DETACH, SWITCHOVER, FAILOVER -> true;
              default -> false;
            };
    story.accept(command + " on " + site.cluster.site.name + (cut ? " without the link" : ""));
    long start = site.cluster.nowMillis();
    var before = sites.stream().map(each -> each.cluster.status()).toList();
    writers.active = random.nextInt(4) > 0;
    sites.forEach(each -> each.cluster.site.mute = cut);
    boolean done = site.send(command, peerOf(site));
    sites.forEach(each -> each.cluster.site.mute = false);
    if (cut || (done && command == OperatorCommand.FAILOVER)) {
      simulation.runFor(CONTACT);
    }
    writers.pause();
    for (int i = 0; i < sites.size() && command != OperatorCommand.WIPE; i++) {
      checkHandover(sites.get(i), before.get(i), start, command == OperatorCommand.SWITCHOVER);
    }
    audit();
    if (done) {
      accepted++;
      simulation.reached("operator/" + command);
      if (random.nextInt(5) > 0) {
        work(Duration.ofMillis(random.nextInt(200, 3000)));
      }
      if (random.nextInt(6) == 0) {
        site.promises.checkNewest();
      }
    }
  }

  private void work(Duration time) {
    writers.active = random.nextInt(5) > 0;
    simulation.runFor(time);
    writers.pause();
    audit();
  }

  /// A standby that has begun to serve must have the keys of its primary.
  private void checkHandover(
      SiteOperator site, StandbyStatus before, long start, boolean lossless) {
    var cluster = site.cluster;
    if (before.role().follows() && (lossless || before.lagMillis() >= 0)) {
      cluster
          .read()
          .ifPresent(found -> {
            long now = cluster.nowMillis();
            found
                .values()
                .forEach(keys -> keys.removeIf(key -> cluster.timeline.wasSentSince(key, start)));
            var difference =
                peerOf(site)
                    .cluster
                    .timeline
                    .difference(lossless ? now : start - before.lagMillis(), now, found);
            Violation.unless(
                difference.isEmpty(),
                "operator.handover",
                cluster.site.name + " has taken over, but " + difference);
          });
    }
  }

  /// Reads both clusters while no client writes, and begins the next period of their timelines.
  private void audit() {
    int primaries = 0;
    for (var site : sites) {
      var cluster = site.cluster;
      var name = cluster.site.name;
      simulation.runFor(Duration.ofMillis(1));
      var found = cluster.read().orElse(null);
      long now = cluster.nowMillis();
      var difference = found == null ? "" : cluster.timeline.difference(now, now, found);
      Violation.unless(difference.isEmpty(), "operator.content", "in " + name + ", " + difference);
      cluster.timeline.begin(now, found);
      primaries += found != null && cluster.status().role() == PairRole.PRIMARY ? 1 : 0;
      if (site.rebuiltMillis > 0 && peerOf(site).cluster.status().role() == PairRole.ALONE) {
        site.rebuiltMillis = 0;
      }
      Violation.unless(
          site.rebuiltMillis == 0
              || (found == null && !writers.wasServedSince(cluster, site.rebuiltMillis)),
          ONE_PRIMARY,
          "the rebuilt " + name + " serves, although its peer is still in the pair");
      boolean isProtected = cluster.isProtected();
      Violation.unless(
          isProtected || !site.wasProtected,
          "operator.protection",
          name + " no longer asks for a login");
      site.wasProtected = isProtected;
      site.promises.look();
    }
    Violation.unless(primaries < 2, ONE_PRIMARY, "both clusters serve as the primary");
  }
}

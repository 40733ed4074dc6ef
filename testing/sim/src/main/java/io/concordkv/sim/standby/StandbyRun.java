package io.concordkv.sim.standby;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.InvariantError;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.standby.Standby;
import io.concordkv.node.standby.Standby.Consent;
import io.concordkv.node.standby.StandbyStatus;
import io.concordkv.sim.engine.EngineReport;
import io.concordkv.sim.engine.EngineSim;
import io.concordkv.sim.net.LinkSet;
import io.concordkv.sim.net.NetworkFault;
import io.concordkv.sim.net.NetworkQuality;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// One seed: an operator moves the service between two clusters several times, while members crash
/// and links fail. At the end both must have the same data, and all that clients were promised.
public final class StandbyRun {

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final Duration FENCE = Duration.ofSeconds(3);
  private static final List<String> MARKS =
      List.of(
          "standby/step",
          "standby/step",
          "backup/promotion",
          "backup/settling",
          "backup/opened",
          "backup/loading",
          "backup/staged",
          "backup/frozen");

  private final Simulation simulation;
  private final RandomGenerator random;
  private final Consumer<String> story;
  private final PairHistory history;
  private final Duration fence;
  private SimSite primary;
  private long calmNanos;
  private boolean isolated;
  private int crashes;
  private int faults;
  private String lastError = "";

  private StandbyRun(long seed, Consumer<String> story) {
    this.story = story;
    simulation = new Simulation(seed);
    random = simulation.random("operator");
    history = new PairHistory(simulation);
    fence = random.nextBoolean() ? FENCE : Duration.ZERO;
    var limits =
        BackgroundLimits.builder()
            .snapshotChunkBytes(2048 << random.nextInt(6))
            .journalBytes(random.nextInt(3) == 0 ? 8192 : 1 << 30);
    var config =
        NodeConfig.builder()
            .snapshotEntries(300)
            .catchUpEntries(random.nextBoolean() ? 10 : 1000)
            .wal(SimSite.SMALL_LOG)
            .background(limits.build())
            .build();
    primary = new SimSite(simulation, "east", random.nextBoolean() ? 3 : 1, config);
    primary.pairWith(new SimSite(simulation, "west", random.nextBoolean() ? 3 : 1, config));
  }

  /// Runs many seeds: `StandbyRun SEEDS`, as [EngineSim].
  public static void main(String[] arguments) throws InterruptedException {
    EngineSim.main(
        arguments,
        new EngineSim.Swarm(
            "standby",
            "make sim-standby",
            MARKS,
            (seed, _) -> run(seed, _ -> {}),
            (seed, _, story) -> run(seed, story)));
  }

  /// @param story gets a line for each command and fault
  public static EngineReport run(long seed, Consumer<String> story) {
    var run = new StandbyRun(seed, story);
    Violation violation = null;
    try {
      run.operate();
    } catch (Violation found) {
      violation = found;
    } catch (RuntimeException | InvariantError | CorruptionError failure) {
      violation = new Violation("standby.crash", failure.toString(), failure);
    }
    var simulation = run.simulation;
    return new EngineReport(
        seed,
        run.fence.isZero() ? "unfenced" : "fenced",
        simulation.trace(),
        simulation.nanos(),
        run.history.writes.size(),
        run.crashes,
        run.faults,
        0,
        simulation.marks(),
        violation);
  }

  private void operate() {
    primary.start();
    primary.other().start();
    createKeyspaces();
    var clients = new PairClients(simulation, primary, history);
    disturb();
    pause();
    follow();
    if (simulation.random("clone").nextInt(4) == 0) {
      detachClone();
    }
    for (int round = 0; round < 3; round++) {
      pause();
      if (random.nextBoolean()) {
        switchover();
      } else {
        failover();
      }
    }
    pause();
    calmNanos = 0;
    clients.stop();
    simulation.runFor(Duration.ofSeconds(12));
    compare();
  }

  private void createKeyspaces() {
    var settings = PairClients.SETTINGS;
    this.<ShardMap>insist(
        primary,
        (node, reply) ->
            node.keyspaces().alter("default", each -> each.withTransactions(true), reply));
    this.<ShardMap>insist(primary, (node, reply) -> node.keyspaces().create("a", settings, reply));
    var hashed = KeyspaceDescriptor.Partitioning.hashed(KeyspaceDescriptor.HashInput.KEY, 0);
    this.<ShardMap>insist(
        primary,
        (node, reply) -> node.keyspaces().create(PairClients.SHARDED, settings, hashed, 2, reply));
    this.<ShardMap>insist(primary, (node, reply) -> node.keyspaces().create("b", settings, reply));
  }

  /// Lets the clients work, and allows faults for a while.
  private void pause() {
    calmNanos = simulation.nanos() + Duration.ofSeconds(random.nextInt(12)).toNanos();
    simulation.runFor(Duration.ofMillis(random.nextInt(500, 4000)));
  }

  private void disturb() {
    simulation.world().after(Duration.ofMillis(random.nextInt(200, 4000)), this::disturb);
    var site = random.nextBoolean() ? primary : primary.other();
    if (simulation.nanos() > calmNanos || site.nodes().isEmpty()) {
      site.envs().forEach(SimEnv::forgetMark);
      site.delayMillis = Math.min(site.delayMillis, 75);
      return;
    }
    faults++;
    var time = Duration.ofMillis(random.nextInt(200, 5000));
    int kind = random.nextInt(6);
    tell("fault " + kind + " in " + site.name + " for " + time);
    switch (kind) {
      case 0 -> crash(site, site.envs().get(random.nextInt(site.envs().size())));
      case 1 -> site.delayMillis = random.nextInt(2, 400);
      case 2 -> {
        site.mute = true;
        simulation.world().after(time, () -> site.mute = isolated);
      }
      case 3 -> {
        var links = LinkSet.of(site.any().orElseThrow().id());
        NetworkFault fault =
            random.nextBoolean()
                ? new NetworkFault.Clog(links)
                : new NetworkFault.Foul(
                    links, new NetworkQuality(50, 100, 0, 100, 5000, 50, 2_000_000, true));
        site.network.add(fault);
        simulation.world().after(time, () -> site.network.remove(fault));
      }
      default -> {
        var mark = MARKS.get(random.nextInt(MARKS.size()));
        var delay = Duration.ofMillis(random.nextInt(30));
        site.envs()
            .forEach(env ->
                env.atMark(mark, () -> simulation.world().after(delay, () -> crash(site, env))));
      }
    }
  }

  private void crash(SimSite site, SimEnv env) {
    tell("crash of " + env.node());
    crashes++;
    site.crash(env.node());
  }

  private void follow() {
    var standby = primary.other();
    until(
        "follow",
        () -> standby.is(pair -> pair.role().follows()),
        () ->
            this.<StandbyStatus>ask(
                standby,
                (node, reply) ->
                    node.standby()
                        .follow(
                            primary.name,
                            fence,
                            history.failovers() > 0 ? Set.of(Consent.DISCARD) : Set.of(),
                            reply)));
    awaitReady();
  }

  /// A clone of the standby follows beside it, and then becomes a cluster of its own.
  private void detachClone() {
    var standby = primary.other();
    var clone = standby.startClone(standby.copyDisks());
    pause();
    until(
        "the clone detaches",
        () -> clone.is(pair -> pair.role() == PairRole.ALONE),
        () ->
            this.<StandbyStatus>ask(
                clone,
                (node, reply) -> node.standby().detach(Set.of(Consent.BOTH_WRITABLE), reply)));
    clone.stop();
  }

  private void awaitReady() {
    until(
        "the standby is ready",
        () ->
            primary
                .other()
                .is(pair ->
                    pair.role() == PairRole.STANDBY
                        && pair.complete()
                        && pair.fenceMillis() == fence.toMillis()),
        () -> {});
  }

  private StandbyStatus status(SimSite site) {
    return insist(site, (node, reply) -> node.standby().status(reply));
  }

  private void switchover() {
    var standby = primary.other();
    long generation = status(standby).generation();
    // A request that arrives late must not switch back, so only the old standby gets it.
    until(
        "switchover",
        () -> status(standby).generation() > generation,
        () ->
            this.<StandbyStatus>ask(
                standby,
                (node, reply) -> {
                  if (SimSite.pair(node).role() == PairRole.STANDBY) {
                    node.standby().switchover(reply);
                  }
                }));
    awaitPrimary(standby, generation);
    awaitReady();
  }

  private void awaitPrimary(SimSite site, long ended) {
    until(
        site.name + " serves",
        () -> site.is(pair -> pair.role() == PairRole.PRIMARY && pair.generation() > ended),
        () -> {});
    primary = site;
  }

  private void failover() {
    var old = primary;
    var standby = old.other();
    // Only the needs keep the other shards from running ahead of this one.
    var shards = old.any().stream().flatMap(node -> SimSite.map(node).shards().stream()).toList();
    standby.starvedShard = shards.isEmpty() ? 0 : shards.get(random.nextInt(shards.size())).id();
    simulation.runFor(Duration.ofMillis(random.nextInt(2500)));
    standby.starvedShard = 0;
    isolate(true);
    if (fence.isZero()) {
      old.stop();
    }
    var promise = status(standby);
    history.failsOver(promise);
    until(
        "failover",
        () -> status(standby).generation() > promise.generation(),
        () ->
            this.<StandbyStatus>ask(
                standby, (node, reply) -> node.standby().failover(fence.isZero(), false, reply)));
    awaitPrimary(standby, promise.generation());
    pause();
    // Without a fence, the operator keeps clients away until the old primary has learned its fate.
    old.closed = fence.isZero();
    old.start();
    isolate(false);
    until("fencing", () -> old.is(pair -> pair.role() == PairRole.FENCED), () -> {});
    tell("lost: " + this.<Standby.Loss>insist(old, (node, reply) -> node.standby().lost(3, reply)));
    follow();
    old.closed = false;
  }

  private void isolate(boolean cut) {
    isolated = cut;
    primary.mute = cut;
    primary.other().mute = cut;
  }

  private void compare() {
    var versions = new LinkedHashMap<PairHistory.Place, Long>();
    var all = RangeQuery.of(Span.prefix(Bytes.EMPTY));
    until(
        "equal clusters",
        () -> content(primary).equals(content(primary.other())),
        () -> lastError = content(primary) + " and " + content(primary.other()));
    for (var keyspace :
        Stream.concat(PairClients.WHOLE.stream(), Stream.of(PairClients.SHARDED)).toList()) {
      for (var shard : SimSite.shards(primary.any().orElseThrow(), keyspace)) {
        this.<Answer<Result.Ranged>>insist(primary, (_, reply) -> shard.range(all, false, reply))
            .value()
            .pairs()
            .forEach(
                pair -> versions.put(new PairHistory.Place(keyspace, pair.key()), pair.version()));
      }
    }
    history.checkWrites(versions);
    List<Standby.Comparison> hashes =
        insist(primary.other(), (node, reply) -> node.standby().verify(reply));
    Violation.unless(
        hashes.stream().allMatch(Standby.Comparison::equal), "standby.prefix", hashes::toString);
  }

  /// The keyspaces of all members, without the keys. Equal members count once.
  private static Set<String> content(SimSite site) {
    var lines = new TreeSet<String>();
    for (var node : site.nodes()) {
      for (var keyspace : SimSite.map(node).keyspaces()) {
        for (var shard : SimSite.shards(node, keyspace.name())) {
          var state = shard.stateMachine();
          Violation.unless(
              state.notices().alarms().isEmpty(),
              "standby.prefix",
              keyspace.name() + " has an alarm in " + site.name);
          lines.add(
              List.of(
                      keyspace.name(),
                      keyspace.settings().transactions(),
                      state.journal().position(),
                      state.store().revision(),
                      state.store().leases(),
                      state.auth().roleNames(),
                      state.auth().revision(),
                      state.transactions().intents())
                  .toString());
        }
      }
    }
    return lines;
  }

  private void until(String goal, BooleanSupplier reached, Runnable attempt) {
    tell(goal);
    long end = simulation.nanos() + PATIENCE.toNanos();
    while (!reached.getAsBoolean()) {
      Violation.unless(
          simulation.nanos() < end,
          "standby.progress",
          () -> goal + ": " + lastError + "; " + status(primary) + "; " + status(primary.other()));
      attempt.run();
      simulation.runFor(Duration.ofMillis(200));
    }
  }

  private <T> T insist(SimSite site, BiConsumer<Node, Reply<T>> command) {
    long end = simulation.nanos() + PATIENCE.toNanos();
    for (var answer = ask(site, command); ; answer = ask(site, command)) {
      if (!answer.isEmpty()) {
        return answer.getFirst();
      }
      Violation.unless(
          simulation.nanos() < end,
          "standby.progress",
          site.name + " does not answer: " + lastError);
      simulation.runFor(Duration.ofMillis(200));
    }
  }

  /// Returns the response, or nothing after a failure.
  private <T> List<T> ask(SimSite site, BiConsumer<Node, Reply<T>> command) {
    var answers = new ArrayList<T>();
    var errors = new ArrayList<ConcordException>();
    site.any()
        .ifPresent(node -> {
          command.accept(node, Reply.from(answers::add, errors::add));
          simulation.runUntil(() -> !answers.isEmpty() || !errors.isEmpty(), Duration.ofSeconds(8));
        });
    for (var error : errors) {
      lastError = String.valueOf(error.getMessage());
      tell(lastError);
    }
    return answers;
  }

  private void tell(String line) {
    story.accept(simulation.nanos() / 1_000_000 + " ms: " + line);
  }
}

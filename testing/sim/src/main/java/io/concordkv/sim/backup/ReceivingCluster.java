package io.concordkv.sim.backup;

import static java.util.Objects.requireNonNull;

import io.concordkv.backup.job.ClusterRestore;
import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterDestination;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.net.FrameObserver;
import io.concordkv.sim.net.SimNetwork;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.SimEncryption;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// A new cluster in a simulation of its own. Its members lose power at the steps of a restore, and
/// the command is killed and repeated.
final class ReceivingCluster {
  private static final Duration LONG = Duration.ofMinutes(5);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final List<String> STEPS =
      List.of(
          "backup/staged",
          "backup/loading",
          "backup/promotion",
          "backup/settling",
          "backup/opened");

  /// The content of a shard at the moment when it opens for clients.
  record Shard(
      List<KeyValue> pairs,
      Map<Long, Long> leases,
      AuthCopy users,
      long revision,
      long compactRevision,
      long position) {}

  private final SwarmConfig swarm;
  private final SplittableRandom chance;
  private final Simulation simulation;
  private final SimNetwork network;
  private final TreeMap<String, List<String>> urls = new TreeMap<>();
  private final TreeMap<String, Node> nodes = new TreeMap<>();
  private final TreeMap<Long, Shard> opened = new TreeMap<>();
  private int crashes;
  private int repetitions;
  private boolean promoting;

  ReceivingCluster(SwarmConfig swarm, SplittableRandom chance) {
    this.swarm = swarm;
    this.chance = chance;
    simulation = new Simulation(chance.nextLong());
    if (!swarm.has(SwarmToggle.BUGGIFY)) {
      simulation.withoutFaultSites();
    }
    if (swarm.has(SwarmToggle.ENCRYPTION)) {
      simulation.encrypted(SimEncryption.key("restored"));
    }
    network = new SimNetwork(simulation, FrameObserver.all(List.of()));
    crashes = chance.nextInt(4);
    for (int i = chance.nextInt(3) == 0 ? 3 : 1; i > 0; i--) {
      urls.put("r" + i, List.of("http://r" + i + ":2380"));
    }
    urls.keySet().forEach(this::start);
    simulation.observe(this::look);
  }

  long trace() {
    return simulation.trace();
  }

  private void start(String name) {
    var env =
        simulation.env(
            name,
            escaped -> {
              throw new Violation(
                  "node-died", name + " ended in a restore with " + escaped, escaped);
            });
    var drawn = swarm.config(0);
    var config =
        drawn.toBuilder()
            .background(
                drawn.background().toBuilder().retention(new HistoryRetention.All()).build())
            .build();
    env.loop()
        .post(() ->
            nodes.put(
                name,
                Node.open(
                    env,
                    config,
                    Bootstrap.founder(name, "restored", urls, List.of("http://" + name)),
                    (self, _, _) -> network.attach(env, self))));
    env.atMark(
        STEPS.get(chance.nextInt(STEPS.size())),
        () ->
            simulation
                .world()
                .after(
                    Duration.ofMillis(chance.nextInt(20)),
                    () -> {
                      if (env.alive() && crashes-- > 0) {
                        nodes.remove(name);
                        simulation.powerCut(name);
                        start(name);
                      }
                    }));
  }

  /// Reads each shard before its leases can expire.
  private void look() {
    var node = nodes.get(simulation.lastRan());
    for (var shard : node == null || !promoting ? List.<HostedShard>of() : node.hosted()) {
      var state = shard.stateMachine();
      var store = state.store();
      if (!opened.containsKey(shard.id())
          && state.journal().role() == ShardRole.PRIMARY
          && state.journal().position() > 0
          && !store.reloading()) {
        var leases = new TreeMap<Long, Long>();
        store.leases().forEach(lease -> leases.put(lease.id(), lease.ttlSeconds()));
        Violation.unless(
            state.transactions().intents().isEmpty(),
            RestoreCheck.ATOMIC,
            "a shard opens with intents");
        opened.put(
            shard.id(),
            new Shard(
                store.range(RangeQuery.of(Span.prefix(Bytes.EMPTY))).run().pairs(),
                leases,
                state.auth().copy(),
                store.revision(),
                store.compactRevision(),
                state.journal().position()));
      }
    }
  }

  /// Returns the restored shards by the ids of their sources.
  SortedMap<Long, Shard> restore(Repository repository, RestorePoint point, boolean bump) {
    var ends = new ArrayList<Object>();
    command(repository, point, bump, ends);
    var _ = simulation.runUntil(() -> promoting, Duration.ofMillis(chance.nextInt(6000)));
    if (!promoting) {
      simulation.kill("command");
      // Sometimes long enough for the leases of the staged data.
      simulation.runFor(Duration.ofSeconds(chance.nextInt(3) == 0 ? 12 : 0));
      command(repository, point, bump, ends);
    }
    var locals = new TreeMap<Long, Long>();
    boolean ended =
        simulation.runUntil(
            () -> {
              if (promoting && locals.size() < point.catalog().shardIds().size()) {
                nodes
                    .values()
                    .forEach(node ->
                        node.defaultShard()
                            .stateMachine()
                            .copies()
                            .liveShards()
                            .forEach(each -> locals.put(each.source(), each.local())));
              }
              return !ends.isEmpty()
                  && (!ends.contains(true) || opened.keySet().containsAll(locals.values()));
            },
            LONG);
    Violation.unless(
        ended && ends.equals(List.of(true)),
        BackupOperator.COMPLETE,
        () -> "the restore of " + point.cut() + " ends with " + ends);
    var restored = new TreeMap<Long, Shard>();
    point
        .catalog()
        .shardIds()
        .forEach(id -> restored.put(id, requireNonNull(opened.get(locals.get(id)))));
    return restored;
  }

  private void command(Repository repository, RestorePoint point, boolean bump, List<Object> ends) {
    var env = simulation.env("command");
    var destination =
        new ClusterDestination(
            env,
            (call, request, reply) -> send(env, call, request, reply),
            point.plan(RestoreDestination.Scope.EMPTY_CLUSTER, bump));
    env.loop()
        .post(() ->
            ClusterRestore.run(
                new RepositoryWorker(env, env.workers(), repository),
                point,
                destination,
                _ -> {},
                Completion.of(
                    ends::add,
                    error -> {
                      // The first call of the killed command may arrive late, and then ends this
                      // one.
                      if (error.code() == ErrorCode.COPY_OUTDATED
                          && !promoting
                          && repetitions++ == 0) {
                        simulation
                            .world()
                            .post(() -> {
                              simulation.kill("command");
                              command(repository, point, bump, ends);
                            });
                      } else {
                        ends.add(error);
                      }
                    })));
  }

  /// Sends a call to any member. It fails if that member stays silent.
  private void send(Env env, ClusterCall call, Bytes request, Completion<Bytes> reply) {
    promoting |= call == ClusterCall.PROMOTE;
    var answered = new AtomicBoolean();
    Consumer<Runnable> once =
        task -> {
          if (!answered.getAndSet(true)) {
            env.loop().post(task);
          }
        };
    var node = nodes.get("r" + (1 + chance.nextInt(urls.size())));
    env.loop()
        .after(
            node == null ? Duration.ZERO : TIMEOUT,
            () -> once.accept(() -> reply.failed(new ConcordException(ErrorCode.TIMEOUT))));
    if (node != null) {
      node.journals()
          .send(
              call,
              request,
              Completion.of(
                  answer -> once.accept(() -> reply.done(answer)),
                  error -> once.accept(() -> reply.failed(error))));
    }
  }
}

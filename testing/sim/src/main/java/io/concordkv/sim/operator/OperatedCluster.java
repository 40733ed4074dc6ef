package io.concordkv.sim.operator;

import io.concordkv.backup.copy.CopyJob;
import io.concordkv.backup.job.BackupUpload;
import io.concordkv.backup.job.ClusterRestore;
import io.concordkv.backup.job.RepositoryDestination;
import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.repository.BackupPruner;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RepositoryClaim;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.repository.SingleSaveCheck;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.copy.ClusterDestination;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.copy.ClusterSource;
import io.concordkv.node.journal.TrialItems;
import io.concordkv.node.standby.StandbyStatus;
import io.concordkv.sim.backup.TargetThread;
import io.concordkv.sim.standby.SimSite;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A cluster with the calls of an operator. Each runs the simulation until its end, and throws a
/// refusal as a [ConcordException] or a [BackupException].
final class OperatedCluster {
  static final String TARGET = "target";
  private static final String PROGRESS = "operator.progress";
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final Duration PAUSE = Duration.ofMillis(100);

  final SimSite site;
  final MountedTarget target;
  final KeyTimeline timeline = new KeyTimeline();
  private final Simulation simulation;
  private final SimEnv terminal;

  OperatedCluster(Simulation simulation, String name, int size, NodeConfig config) {
    this(simulation, name, size, config, new MountedTarget());
  }

  OperatedCluster(
      Simulation simulation, String name, int size, NodeConfig config, MountedTarget target) {
    this.target = target;
    this.simulation = simulation;
    site = new SimSite(simulation, name, size, config);
    terminal = simulation.env(name + "-terminal");
    // The checks compare reported times with those of writes.
    IntStream.range(0, size).forEach(i -> simulation.clock(name + i).drift(0));
    site.onOpened((env, node) -> node.backups().connect(Map.of(TARGET, worker(env, target)), null));
  }

  private OperatedCluster(Simulation simulation, SimSite clone) {
    this.simulation = simulation;
    site = clone;
    target = new MountedTarget();
    terminal = simulation.env(clone.name + "-clone-terminal");
  }

  /// Lets the members compare their clocks, as servers do. Call it before the start.
  void watchClocks() {
    site.onOpened((env, node) -> {
      node.watchClocks(_ -> {});
      node.backups().connect(Map.of(TARGET, worker(env, target)), null);
    });
  }

  /// Starts a copy of the disks, which calls the peer of this cluster and has no backup target.
  OperatedCluster startClone() {
    return new OperatedCluster(simulation, site.startClone(site.copyDisks()));
  }

  private static RepositoryWorker worker(Env env, ObjectStore store) {
    return new RepositoryWorker(
        env,
        new TargetThread(env, () -> Duration.ofMillis(1)),
        new Repository(store, null, env::entropy).withSmallObjects());
  }

  long nowMillis() {
    return terminal.clock().wall().toEpochMilli();
  }

  void until(String goal, BooleanSupplier reached) {
    Violation.unless(
        simulation.runUntil(reached, PATIENCE), PROGRESS, site.name + " waits for " + goal);
  }

  Node node() {
    until("a member", () -> !site.nodes().isEmpty());
    return site.any().orElseThrow();
  }

  private <T> T await(Consumer<Completion<T>> call) {
    var ends = new ArrayList<Supplier<T>>();
    terminal
        .loop()
        .post(() ->
            call.accept(
                Completion.of(
                    result -> ends.add(() -> result),
                    error ->
                        ends.add(() -> {
                          throw error;
                        }))));
    until("an answer", () -> !ends.isEmpty());
    return ends.getFirst().get();
  }

  /// Calls any member with all permissions.
  <T> T ask(BiConsumer<Node, Reply<T>> call) {
    var node = node();
    return await(done -> call.accept(node, Reply.ofCluster(done::done, done::failed)));
  }

  <T> T insist(Supplier<T> call) {
    long end = simulation.nanos() + PATIENCE.toNanos();
    while (true) {
      try {
        return call.get();
      } catch (ConcordException failed) {
        Violation.unless(
            simulation.nanos() < end, PROGRESS, site.name + ": " + failed.getMessage());
        simulation.runFor(PAUSE);
      }
    }
  }

  StandbyStatus status() {
    return insist(() -> this.<StandbyStatus>ask((node, reply) -> node.standby().status(reply)));
  }

  /// Whether a client without a login is refused.
  boolean isProtected() {
    return insist(() ->
        this.<Boolean>ask(
            (node, reply) -> node.defaultShard().access().whetherEnforced(reply, reply::done)));
  }

  /// The keys of each keyspace; empty if the cluster says that it is not the primary.
  Optional<Map<String, Set<String>>> read() {
    return insist(() -> {
      try {
        return Optional.of(read(node()));
      } catch (ConcordException failed) {
        if (failed.code() == ErrorCode.NOT_PRIMARY) {
          return Optional.empty();
        }
        throw failed;
      }
    });
  }

  private Map<String, Set<String>> read(Node node) {
    var found = new TreeMap<String, Set<String>>();
    // This read also brings the latest shard map.
    found.put("default", new TreeSet<>(keys(node.defaultShard())));
    var map = SimSite.map(node);
    for (var keyspace : map.keyspaces()) {
      if (!keyspace.isHidden() && !keyspace.closing() && !found.containsKey(keyspace.name())) {
        var keys = new TreeSet<String>();
        map.shardsOf(keyspace.id()).forEach(shard -> keys.addAll(keys(node.hosted(shard.id()))));
        found.put(keyspace.name(), keys);
      }
    }
    return found;
  }

  private List<String> keys(@Nullable HostedShard shard) {
    if (shard == null) {
      throw new ConcordException(ErrorCode.SHARD_MAP_CHANGED);
    }
    var all = RangeQuery.of(Span.prefix(Bytes.EMPTY));
    return this.<Answer<Result.Ranged>>ask((_, reply) -> shard.range(all, false, reply))
        .value()
        .pairs()
        .stream()
        .map(pair -> pair.key().toUtf8())
        .toList();
  }

  private ClusterLink link() {
    var node = node();
    return (call, request, reply) ->
        node.journals()
            .send(
                call,
                request,
                Completion.of(
                    answer -> terminal.loop().post(() -> reply.done(answer)),
                    error -> terminal.loop().post(() -> reply.failed(error))));
  }

  /// The schedule as each member has it. A simulated worker cannot wait for a read.
  private List<SingleSaveCheck.Schedule> schedules() {
    return site.nodes().stream()
        .map(node -> node.backups().table().state(TARGET))
        .map(state -> new SingleSaveCheck.Schedule(state.count(), state.location(), List.of()))
        .toList();
  }

  /// The single backups that any member has recorded.
  private List<String> recorded() {
    return site.nodes().stream()
        .flatMap(node -> node.backups().table().state("").backups().stream())
        .map(TargetState.Listed::id)
        .toList();
  }

  BackupUpload upload(boolean continuous) {
    var worker = worker(terminal, target);
    var claim =
        RepositoryClaim.ofSingleBackup(
            worker.repository(),
            () -> terminal.clock().wall().toEpochMilli(),
            new SingleSaveCheck(this::schedules, this::recorded, _ -> {}),
            false,
            false);
    return new BackupUpload(
        terminal,
        new ClusterSource(link(), "save/" + nowMillis(), Duration.ofMinutes(1)),
        RepositoryDestination.create(worker, 64 << 10, claim, List.of()),
        new CopyJob.Options(PAUSE, Duration.ZERO, 4, List.of()),
        continuous);
  }

  /// As `concord backup save`. Returns the id of the backup.
  String save() {
    var upload = upload(false);
    var patience = Duration.ofSeconds(1);
    until("the save", () -> upload.saved() != null || upload.problem(patience) != null);
    var saved = upload.saved();
    var problem = upload.problem(patience);
    this.<Boolean>await(done -> upload.stop(true, () -> done.done(true)));
    if (saved == null) {
      throw Objects.requireNonNull(problem);
    }
    record(saved.id());
    return saved.id();
  }

  private void record(String id) {
    var backups = node().backups();
    var listed = new TargetState.Listed(id, nowMillis(), nowMillis(), 0);
    try {
      this.<Boolean>ask((_, reply) -> backups.record(TARGET, false, listed, reply));
      var ids = backups.table().state("").backups().stream().map(TargetState.Listed::id).toList();
      SingleSaveCheck.noteRecorded(new Repository(target, null, byte[]::new), id, ids);
    } catch (ConcordException | BackupException _) {
      // The command only warns, since the backup is complete.
    }
  }

  /// As `concord backup prune`.
  void prune(Duration keep) {
    var worker = worker(terminal, target);
    var pruner = new BackupPruner(worker.repository(), keep, nowMillis());
    this.<Boolean>await(done -> worker.repeat(pruner::step, () -> true, done));
  }

  /// As `concord backup restore`, with `--cancel` after a failure.
  void restore(
      ObjectStore store, RestorePoint point, RestoreDestination.Scope scope, boolean bump) {
    restore(store, point, TrialItems.shorten(point.plan(scope, bump), point));
  }

  void restore(ObjectStore store, RestorePoint point, RestoreDestination.Plan plan) {
    var destination = new ClusterDestination(terminal, link(), plan);
    try {
      this.<Boolean>await(
          done -> ClusterRestore.run(worker(terminal, store), point, destination, _ -> {}, done));
    } catch (ConcordException failed) {
      this.<Boolean>await(destination::cancel);
      throw failed;
    }
  }
}

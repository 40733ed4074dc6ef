package io.concordkv.sim.snapshot;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.Node;
import io.concordkv.node.RestoredRevision;
import io.concordkv.node.SnapshotRestoration;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.table.Member;
import io.concordkv.sim.check.WatchCheck;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.model.ReplayStep;
import io.concordkv.sim.net.FrameObserver;
import io.concordkv.sim.net.SimNetwork;
import io.concordkv.sim.oracle.StateCheck;
import io.concordkv.sim.violation.Violation;
import io.concordkv.sim.workload.AsUser;
import io.concordkv.storage.engine.lsm.transfer.LsmCheckpoint;
import io.concordkv.testkit.SimEncryption;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A new cluster in a separate simulation. All founders are restored from a copy of a snapshot.
/// Their state is compared with a replay of the old cluster's log up to the snapshot's position.
/// Then clients write, and the power may fail once.
final class RestoredCluster {
  static final String REFUSED = "snapshot.refused";
  static final String CUT_OFF = "snapshot.cut-off";
  static final String EQUAL = "snapshot.equals-replay";
  static final String HASH = "snapshot.hash";
  static final String MEMBERS = "snapshot.members";
  static final String GOES_ON = "snapshot.goes-on";
  static final String SOURCE = "snapshot.source-unharmed";

  private static final Duration LONG = Duration.ofMinutes(2);
  private static final String COPIES = "copies";

  /// Half of all interrupted restores stop within this number of file operations before the end.
  private static final long LAST_OPERATIONS = 30;

  private static final int WRITES = 3;

  private final SwarmConfig swarm;
  private final ModelReplay replay;
  private final StateCheck states;
  private final SplittableRandom chance;
  private final SnapshotCopy copy;
  private final String name;
  private final Simulation simulation;
  private final SimNetwork network;
  private final List<Founder> founders = new ArrayList<>();
  private final TreeMap<String, List<String>> urls = new TreeMap<>();

  private static final class Founder {
    final String name;
    final int number;
    boolean restored;

    /// Number of file operations of its restore.
    long operations;

    boolean read;
    @Nullable Node node;

    Founder(int number) {
      this.number = number;
      name = "r" + number;
    }

    Node node() {
      return Objects.requireNonNull(node);
    }
  }

  /// @param name the snapshot's name in `copy`
  RestoredCluster(
      SwarmConfig swarm,
      ModelReplay replay,
      SplittableRandom chance,
      SnapshotCopy copy,
      String name) {
    this.swarm = swarm;
    this.replay = replay;
    this.chance = chance;
    this.copy = copy;
    this.name = name;
    states = new StateCheck(replay, _ -> false, false);
    simulation = new Simulation(chance.nextLong());
    if (!swarm.has(SwarmToggle.BUGGIFY)) {
      simulation.withoutFaultSites();
    }
    if (swarm.has(SwarmToggle.ENCRYPTION)) {
      simulation.encrypted(SimEncryption.key("sim"));
    }
    network = new SimNetwork(simulation, FrameObserver.all(List.of()));
    int size = chance.nextInt(5);
    for (int i = 0; i < (size < 2 ? 1 : size); i++) {
      var founder = new Founder(i);
      founders.add(founder);
      urls.put(founder.name, List.of("http://" + founder.name + ":2380"));
    }
  }

  /// Trace hash of the simulation, equal for equal runs.
  long trace() {
    return simulation.trace();
  }

  int size() {
    return founders.size();
  }

  /// Verifies the copy as an operator does. Returns null if the copy is refused. In that case a
  /// restore must fail too, and must leave no state that a node could start on.
  @Nullable LsmCheckpoint verify() {
    var env = simulation.env("verifier");
    copy.write(env.storedFiles(), COPIES);
    try {
      return LsmCheckpoint.verify(env.files(), source());
    } catch (CorruptionError _) {
      refusesToRestore(env);
      return null;
    }
  }

  /// Whether the copy that [#verify] has accepted reads like `original`. Encrypted files have spare
  /// copies of some parts, so damage to them may change nothing.
  boolean readsLike(SnapshotCopy original) {
    var env = simulation.env("original");
    original.write(env.storedFiles(), COPIES);
    var verifier = simulation.env("verifier");
    return SnapshotCopy.equal(verifier.files(), env.files(), source());
  }

  private String source() {
    return COPIES + "/" + name;
  }

  private void refusesToRestore(SimEnv env) {
    try {
      SnapshotRestoration.place(env.files(), source(), "state");
    } catch (CorruptionError _) {
      Violation.unless(
          !env.files().exists("state"), REFUSED, () -> name + " is refused, but leaves a state");
      return;
    }
    throw new Violation(REFUSED, name + " is restored although it is not whole");
  }

  /// Restores all founders from a copy that [#verify] has accepted, and tests the new cluster.
  ///
  /// @param hash keyspace hash of the saved member at the same position; null if unknown
  void run(LsmCheckpoint checkpoint, @Nullable KeyspaceHash hash) {
    var step = replay.step(checkpoint.mark());
    founders.forEach(founder -> restore(founder, checkpoint.mark()));
    if (chance.nextInt(3) == 0) {
      cutOff(founders.getFirst(), checkpoint.mark());
    }
    founders.forEach(this::start);
    await("all can be read", () -> founders.stream().allMatch(founder -> founder.read));
    compareHashes(hash, step);
    watch(step);
    members();
    var last = write(step);
    if (chance.nextBoolean()) {
      restart();
      members();
    }
    for (var founder : founders) {
      var found = read(founder, last.key());
      Violation.unless(
          last.equals(found), GOES_ON, () -> founder.name + " has " + found + ", not " + last);
    }
    for (var founder : founders) {
      Violation.unless(
          copy.unchanged(simulation.disk(founder.name), COPIES),
          SOURCE,
          () -> "restoring " + name + " and going on has changed it");
    }
  }

  /// Restores `founder` on another machine, where the process or the power ends in the middle. A
  /// node must refuse the remaining files unless they state the node's identity. The identity means
  /// that the restore was complete.
  private void cutOff(Founder founder, long index) {
    var machine = founder.name + "-cut-off";
    var env = simulation.env(machine, escaped -> died(machine, escaped));
    copy.write(env.storedFiles(), COPIES);
    var disk = simulation.disk(machine);
    long all = founder.operations;
    long last = Math.min(all, LAST_OPERATIONS);
    long at = chance.nextBoolean() ? 1 + chance.nextLong(all) : all - chance.nextLong(last);
    boolean power = chance.nextBoolean();
    if (power) {
      disk.powerCutAtOperation(at);
    } else {
      disk.killAtOperation(at);
    }
    var done = new ArrayList<SnapshotRestoration.Done>();
    env.loop().post(() -> restore(env, founder, done::add));
    await("a restore ends", () -> !env.alive() || !done.isEmpty());
    if (power) {
      simulation.powerCut(machine);
    }
    var next = simulation.env(machine);
    remove(next.files(), COPIES);
    if (next.files().list("").stream().allMatch(file -> file.equals("lock"))) {
      Violation.unless(done.isEmpty(), CUT_OFF, "the restored data is lost");
      return;
    }
    boolean settled = MemberIdentity.isSettled(next.files());
    var found = new ArrayList<String>();
    next.loop()
        .post(() -> {
          try {
            found.add(
                "entry "
                    + open(next, founder).defaultShard().stateMachine().applied().last().index());
          } catch (ConcordException | CorruptionError refusal) {
            found.add(refusal.toString());
          }
        });
    await("a node opens the remaining files", () -> !found.isEmpty());
    Violation.unless(
        settled == found.getFirst().equals("entry " + index) && (settled || done.isEmpty()),
        CUT_OFF,
        () -> "after %d of %d operations a node finds %s".formatted(at, all, found));
    simulation.kill(machine);
  }

  private static void remove(FileSystem files, String directory) {
    for (var name : files.list(directory)) {
      var path = directory + "/" + name;
      for (var file : files.list(path)) {
        files.delete(path + "/" + file);
      }
      files.delete(path);
    }
    files.delete(directory);
  }

  private void restore(SimEnv env, Founder founder, Consumer<SnapshotRestoration.Done> done) {
    SnapshotRestoration.place(env.files(), source(), "state");
    SnapshotRestoration.run(env, config(founder), bootstrap(founder), RestoredRevision.KEPT, done);
  }

  private void restore(Founder founder, long index) {
    var env = simulation.env(founder.name, escaped -> died(founder.name, escaped));
    copy.write(env.storedFiles(), COPIES);
    long before = simulation.disk(founder.name).operations();
    env.loop()
        .post(() ->
            restore(
                env,
                founder,
                done -> {
                  founder.restored = true;
                  Violation.unless(
                      done.index() == index,
                      EQUAL,
                      () -> name + " is of entry " + index + ", but restored as " + done);
                }));
    await(founder.name + " is restored", () -> founder.restored);
    founder.operations = simulation.disk(founder.name).operations() - before;
    if (chance.nextBoolean()) {
      simulation.powerCut(founder.name);
    }
  }

  /// Without a quota, which the copied data may exceed.
  private NodeConfig config(Founder founder) {
    var config = swarm.config(founder.number);
    return config.toBuilder()
        .background(config.background().toBuilder().quotaBytes(0).build())
        .build();
  }

  private Bootstrap bootstrap(Founder founder) {
    return Bootstrap.founder(founder.name, "restored", urls, List.of("http://" + founder.name));
  }

  private Node open(SimEnv env, Founder founder) {
    return Node.open(
        env, config(founder), bootstrap(founder), (self, _, _) -> network.attach(env, self));
  }

  private void start(Founder founder) {
    var env = simulation.env(founder.name, escaped -> died(founder.name, escaped));
    founder.node = null;
    env.loop()
        .post(() -> {
          var node = open(env, founder);
          founder.node = node;
          if (!founder.read) {
            states.read(EQUAL, founder.name, node.defaultShard(), env, () -> founder.read = true);
          }
        });
  }

  private static void died(String name, Throwable escaped) {
    if (escaped instanceof Violation violation) {
      throw violation;
    }
    throw new Violation(GOES_ON, name + " ended with " + escaped, escaped);
  }

  private void await(String what, BooleanSupplier reached) {
    Violation.unless(
        simulation.runUntil(reached, LONG), GOES_ON, () -> "never: " + what + ", from " + name);
  }

  private <T> T ask(String what, Consumer<Reply<T>> question) {
    var answers = new ArrayList<T>();
    while (answers.isEmpty()) {
      var failures = new ArrayList<ConcordException>();
      question.accept(AsUser.root(answers::add, failures::add));
      await(what, () -> !answers.isEmpty() || !failures.isEmpty());
      Violation.unless(
          simulation.nanos() < LONG.toNanos(), GOES_ON, () -> what + " fails: " + failures);
      if (answers.isEmpty()) {
        simulation.runFor(Duration.ofMillis(100));
      }
    }
    return answers.getFirst();
  }

  private void compareHashes(@Nullable KeyspaceHash saved, ReplayStep step) {
    var expected = saved;
    for (var founder : founders) {
      Answer<KeyspaceHash> answer =
          ask(
              "a hash",
              reply -> founder.node().defaultShard().hashKeyspace(step.revision(), reply));
      var hash = answer.value();
      expected = expected == null ? hash : expected;
      var other = expected;
      Violation.unless(
          hash.equals(other), HASH, () -> founder.name + " has " + hash + ", not " + other);
    }
  }

  /// Checks that a watcher receives all events since the last compaction.
  private void watch(ReplayStep step) {
    var founder = founders.get(chance.nextInt(founders.size()));
    long start = Math.max(1, step.compactRevision() + 1);
    var request =
        new WatchRequest(
            Span.prefix(Bytes.EMPTY), start, 1, chance.nextBoolean(), false, false, false, false);
    var check = new WatchCheck("restored " + founder.name, replay.model(), request);
    var sink =
        new WatchSink() {
          @Override
          public boolean ready() {
            return true;
          }

          @Override
          public void send(WatchAnswer answer) {
            if (!check.complete(step.revision())) {
              check.take(answer);
            }
          }
        };
    try (var handle = founder.node().defaultShard().watch(sink, AsUser.root())) {
      handle.create(request);
      await("a watcher knows all", () -> check.complete(step.revision()));
    }
  }

  /// Checks that the members are exactly the founders, without members of the old cluster.
  private void members() {
    for (var founder : founders) {
      var ids = new TreeSet<Long>();
      founders.forEach(each -> ids.add(each.node().id()));
      var known =
          new TreeSet<>(
              founder.node().defaultShard().stateMachine().members().stream()
                  .map(Member::id)
                  .toList());
      var voters =
          new TreeSet<>(founder.node().defaultShard().replica().status().configuration().voters());
      Violation.unless(
          ids.equals(known) && ids.equals(voters),
          MEMBERS,
          () ->
              "%s knows %s and elects with %s, not %s".formatted(founder.name, known, voters, ids));
    }
  }

  /// Writes to one key and checks that new revisions follow the snapshot's revision. Returns the
  /// newest pair.
  private KeyValue write(ReplayStep step) {
    var model = replay.model();
    var before =
        model.all(step.revision()).stream()
            .filter(pair -> pair.lease() == 0)
            .findAny()
            .orElse(null);
    var key = before == null ? Bytes.of("new") : before.key();
    long revision = step.revision();
    long version = before == null ? 0 : before.version();
    KeyValue last = null;
    for (int i = 0; i < WRITES; i++) {
      var founder = founders.get(chance.nextInt(founders.size()));
      var put = new Operation.Put(key, Bytes.of("restored-" + i), 0, false, false, false);
      Answer<Result> answer =
          ask("a put", reply -> founder.node().defaultShard().write(put, reply));
      var pair = read(founder, key);
      long earlier = revision;
      long versions = version;
      long created = last == null ? answer.value().revision() : last.createRevision();
      Violation.unless(
          pair != null
              && answer.value().revision() > earlier
              && pair.modRevision() == answer.value().revision()
              && pair.createRevision() == (before == null ? created : before.createRevision())
              && pair.version() > versions
              && pair.value().equals(put.value()),
          GOES_ON,
          () -> "after revision %d a put of %s gives %s".formatted(earlier, before, pair));
      last = Objects.requireNonNull(pair);
      revision = last.modRevision();
      version = last.version();
    }
    return Objects.requireNonNull(last);
  }

  private @Nullable KeyValue read(Founder founder, Bytes key) {
    Answer<Result.Ranged> answer =
        ask(
            "a read",
            reply ->
                founder.node().defaultShard().range(RangeQuery.of(Span.of(key)), false, reply));
    var pairs = answer.value().pairs();
    return pairs.isEmpty() ? null : pairs.getFirst();
  }

  private void restart() {
    founders.forEach(founder -> simulation.powerCut(founder.name));
    founders.forEach(this::start);
    await("all are up", () -> founders.stream().allMatch(founder -> founder.node != null));
  }
}

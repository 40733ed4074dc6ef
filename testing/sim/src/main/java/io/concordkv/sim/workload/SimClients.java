package io.concordkv.sim.workload;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.sim.check.CallOutcome;
import io.concordkv.sim.check.HistoryVerdict;
import io.concordkv.sim.check.KeyAction;
import io.concordkv.sim.check.LeaseCheck;
import io.concordkv.sim.check.LinearizabilityCheck;
import io.concordkv.sim.check.ReadCheck;
import io.concordkv.sim.check.RecordedCall;
import io.concordkv.sim.check.RetentionCheck;
import io.concordkv.sim.check.WriteCheck;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.model.ApiModel;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// All clients and watchers of a run, with their shared knowledge. The checks receive all
/// responses.
public final class SimClients {
  private static final int MAX_WANDERERS = 3;

  private final Simulation simulation;
  private final SimCluster cluster;
  private final SwarmConfig swarm;
  private final ModelReplay replay;
  private final RequestHistory history = new RequestHistory();
  private final WriteCheck writes;
  private final ReadCheck reads;
  private final LeaseClients leases;
  private final RequestBursts flood = new RequestBursts(this);
  private final UserAdministrator users;
  private final ApiExplorer explorer;
  private final List<SimClient> clients = new ArrayList<>();
  private final List<WatchingClient> watchers = new ArrayList<>();
  private final ArrayDeque<Runnable> later = new ArrayDeque<>();
  private final TreeMap<String, Long> likely = new TreeMap<>();
  private long lastValue;
  private long writesFromNanos;
  private boolean stopped;

  public SimClients(
      Simulation simulation, SimCluster cluster, SwarmConfig swarm, ModelReplay replay) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.swarm = swarm;
    this.replay = replay;
    var retention = swarm.config().background().retention();
    writes = new WriteCheck(replay, new RetentionCheck(replay, retention, swarm.maxClockRate()));
    reads = new ReadCheck(replay);
    leases =
        new LeaseClients(this, new LeaseCheck(replay, simulation::nanos, swarm.maxClockRate()));
    users =
        new UserAdministrator(
            this, replay, simulation.random("users"), swarm.has(SwarmToggle.USERS));
    explorer =
        new ApiExplorer(this, simulation.random("explorer"), swarm.has(SwarmToggle.COMPACTIONS));
    for (int i = 0; i < swarm.clients(); i++) {
      clients.add(new SimClient(i, this, simulation.random("client/" + i)));
    }
    boolean slow = swarm.has(SwarmToggle.SLOW_WATCHERS);
    for (var node : cluster.nodes()) {
      var chance = simulation.random("watcher/" + node.name());
      var watcher = new WatchingClient(node.name(), this, chance, node, slow);
      watchers.add(watcher);
      cluster.onOpened(watcher::opened);
    }
    var wanderers = simulation.random("watchers");
    for (int i = wanderers.nextInt(MAX_WANDERERS + 1); i > 0; i--) {
      watchers.add(new WatchingClient("w" + i, this, wanderers.split(), null, slow));
    }
  }

  public void start() {
    clients.forEach(SimClient::start);
    watchers.forEach(WatchingClient::start);
    explorer.start();
    users.start();
    if (swarm.has(SwarmToggle.QUOTA)) {
      new SpaceOperator(this, simulation.random("space")).start();
    }
  }

  public void stop() {
    stopped = true;
  }

  public int calls() {
    return history.calls().size();
  }

  public int unknown() {
    return history.unknown();
  }

  /// Checks the responses that clients received in the last event. Call it after the oracle has
  /// processed the commits of that event.
  public void look() {
    writes.judge();
    reads.judge();
    for (var judgement = later.poll(); judgement != null; judgement = later.poll()) {
      judgement.run();
    }
  }

  /// Whether every watcher has received all events up to `revision`.
  public boolean watchedUpTo(long revision) {
    boolean all = true;
    for (var watcher : watchers) {
      all &= watcher.knows(revision);
    }
    return all;
  }

  /// Describes the watchers that lack events up to `revision`, with their members.
  public String unwatched(long revision) {
    return watchers.stream().filter(watcher -> !watcher.knows(revision)).toList().toString();
  }

  /// Reads all keys through `node`, linearizably. Runs `done` after a successful response only.
  public void readEverything(SimNode node, Runnable done) {
    var up = node.up();
    if (up != null) {
      var ask = reads.linearizable(node.name(), node.id());
      var query = RangeQuery.of(Span.prefix(Bytes.EMPTY));
      up.defaultShard()
          .range(
              query,
              false,
              AsUser.root(
                  (Answer<Result.Ranged> answer) -> {
                    reads.ranged(ask, query, answer);
                    done.run();
                  },
                  (ConcordException _) -> {}));
    }
  }

  /// Passes the number of leased keys on `node` to `then`, after a successful response only.
  public void countLeasedKeys(SimNode node, LongConsumer then) {
    var up = node.up();
    if (up != null) {
      up.defaultShard()
          .range(
              RangeQuery.of(Span.prefix(LeaseClients.PREFIX)),
              true,
              AsUser.root(
                  (Answer<Result.Ranged> answer) -> then.accept(answer.value().count()),
                  (ConcordException _) -> {}));
    }
  }

  /// For `millis`, makes clients read instead of write.
  public void onlyRead(long millis) {
    writesFromNanos = simulation.nanos() + millis * 1_000_000;
  }

  boolean onlyRead() {
    return simulation.nanos() < writesFromNanos;
  }

  /// Sends `count` writes to `node`, all at once.
  public void flood(SimNode node, int count, SplittableRandom chance) {
    flood.write(node, count, chance);
  }

  /// Sends `count` linearizable reads to `node`, all at once.
  public void rush(SimNode node, int count, SplittableRandom chance) {
    flood.read(node, count, chance);
  }

  /// Checks the history for linearizability, when no call is in progress. Returns false if the
  /// search for an order of the calls was given up.
  public boolean judge() {
    flood.giveUp();
    return switch (LinearizabilityCheck.check(history.calls())) {
      case HistoryVerdict.Violation violation ->
          throw new Violation("linearizability", violation.toString());
      case HistoryVerdict.Linearizable _ -> true;
      case HistoryVerdict.Undecided _ -> false;
    };
  }

  /// With [SwarmToggle#RESENDS], three of four clients have idempotency keys. Null for the others.
  ResentWrite.@Nullable Client keyedClient(int number, SplittableRandom chance) {
    if (!swarm.has(SwarmToggle.RESENDS) || number % 4 == 3) {
      return null;
    }
    return new ResentWrite.Client(
        simulation,
        chance,
        () -> {
          var up = up();
          var node = up.isEmpty() || stopped ? null : up.get(chance.nextInt(up.size())).up();
          return node == null ? null : node.defaultShard();
        },
        swarm.has(SwarmToggle.USERS));
  }

  RequestHistory history() {
    return history;
  }

  WriteCheck writes() {
    return writes;
  }

  ReadCheck reads() {
    return reads;
  }

  LeaseClients leases() {
    return leases;
  }

  UserAdministrator users() {
    return users;
  }

  ApiModel model() {
    return replay.model();
  }

  /// Runs `judgement` after the current event, when all commits of that event are known.
  void later(Runnable judgement) {
    later.add(judgement);
  }

  /// Index of the last log entry that a response to any client has reflected.
  long told() {
    long revision = Math.min(reads.acknowledged(), model().revision());
    long read = revision < 2 ? 0 : replay.stepOfRevision(revision).index();
    return Math.max(users.told(), Math.max(read, writes.told()));
  }

  /// Revisions below this one are not readable; -1 without a compaction.
  long compacted() {
    return model().compactRevision();
  }

  /// The last revision with a deletion.
  long deletedAt() {
    long revision = model().revision();
    while (revision > 1
        && model().events(revision).stream()
            .noneMatch(event -> event.kind() == Event.Kind.DELETE)) {
      revision--;
    }
    return revision;
  }

  boolean stopped() {
    return stopped;
  }

  List<SimNode> up() {
    return cluster.serving();
  }

  void after(long nanos, Runnable task) {
    simulation.world().after(Duration.ofNanos(nanos), task);
  }

  void note(long value) {
    simulation.note(value);
  }

  String key(SplittableRandom chance) {
    return "key/" + chance.nextInt(swarm.keys());
  }

  long freshValue() {
    return ++lastValue;
  }

  long minLeaseSeconds() {
    return swarm.config().minLeaseSeconds();
  }

  boolean twins() {
    return swarm.has(SwarmToggle.TWINS);
  }

  /// The probable current value of `key`.
  long likely(String key) {
    return likely.getOrDefault(key, RecordedCall.ABSENT);
  }

  void learnt(String key, KeyAction action, CallOutcome outcome) {
    switch (outcome) {
      case CallOutcome.Saw(long before) -> likely.put(key, action.after(before));
      case CallOutcome.Done() -> likely.put(key, action.after(RecordedCall.ABSENT));
      case CallOutcome.Refused(), CallOutcome.Unknown() -> {}
    }
    simulation.note(likely(key));
  }

  /// Sends a write. Only the checks use the response.
  void write(SimNode member, Node node, Mutation mutation) {
    write(member, node, mutation, RequestSender.ROOT);
  }

  /// Sends a write in the name of `by`.
  void write(SimNode member, Node node, Mutation mutation, RequestSender by) {
    var ask = writes.ask(mutation, member.id());
    node.defaultShard().write(mutation, users.change(by, mutation, answers(ask, _ -> {}, _ -> {})));
  }

  /// Returns a reply that reports the response to `ask` to the checks, then to `done` or `failed`.
  Reply<Answer<Result>> answers(
      WriteCheck.Ask ask, Consumer<Answer<Result>> done, Consumer<ErrorCode> failed) {
    var before = reads.linearizable("", ask.member());
    return AsUser.root(
        answer -> {
          reads.fresh(before, answer.header().revision());
          reads.acknowledged(answer.header().revision());
          writes.done(ask, answer);
          done.accept(answer);
        },
        error -> {
          writes.failed(ask, error.code());
          failed.accept(error.code());
        });
  }

  /// Sends a compaction or a lease request, besides the reads and writes of plain keys.
  void side(SimNode member, SplittableRandom chance, Runnable done) {
    var up = member.up();
    boolean compacts = swarm.has(SwarmToggle.COMPACTIONS) && chance.nextInt(3) == 0;
    if (up == null || !(compacts || swarm.has(SwarmToggle.LEASES))) {
      done.run();
    } else if (compacts) {
      compact(member, up, reads.acknowledged() - chance.nextInt(100), chance.nextBoolean());
      done.run();
    } else {
      leases.act(member, up, chance, once(done));
    }
  }

  void compact(SimNode member, Node node, long revision, boolean physical) {
    if (revision > 1) {
      var ask = writes.ask(new Mutation.Compact(revision), member.id());
      node.defaultShard()
          .compact(revision, physical, answers(ask, _ -> reads.compacted(revision), _ -> {}));
    }
  }

  /// Returns a task that runs `done` once, after 3 s at the latest. A dead node does not respond.
  private Runnable once(Runnable done) {
    var ran = new boolean[1];
    Runnable run =
        () -> {
          if (!ran[0]) {
            ran[0] = true;
            done.run();
          }
        };
    after(Duration.ofSeconds(3).toNanos(), run);
    return run;
  }
}

package io.concordkv.node.intent;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchOptions;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.shard.ApplyPace;
import io.concordkv.node.shard.FlushSchedule;
import io.concordkv.node.shard.HashingLimit;
import io.concordkv.node.shard.NodeLinks;
import io.concordkv.node.shard.ShardListener;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.MembershipReset;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.Entry;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.Role;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import io.concordkv.txn.StepResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A replica of a shard that applies the entries of a test.
final class TestShard implements ShardListener {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private final Simulation simulation;
  final SimEnv env;
  LsmEngine engine;
  private ShardStateMachine state;

  /// The results of the applied entries, in order.
  final List<Object> results = new ArrayList<>();

  TestShard(Simulation simulation, String name) {
    this.simulation = simulation;
    env = simulation.env(name);
    engine = openEngine();
    state = open();
  }

  private LsmEngine openEngine() {
    return LsmEngine.openDeterministic(env, "state", LsmOptions.DEFAULT);
  }

  private ShardStateMachine open() {
    return new ShardStateMachine(
        env,
        engine,
        new FlushSchedule(50, 1 << 20),
        MvccOptions.DEFAULT,
        WatchOptions.DEFAULT,
        1 << 10,
        Duration.ofSeconds(1),
        new SnapshotMark(LogPosition.START, Configuration.of(List.of(1L))),
        this,
        new NodeLinks(() -> null, (_, _, _) -> {}, UnlimitedAccount::new, new HashingLimit()));
  }

  private static final class UnlimitedAccount implements ApplyPace.Account {
    @Override
    public boolean holds(List<Entry> next, Runnable proceed) {
      return false;
    }

    @Override
    public void changed(long addedBytes) {}

    @Override
    public long roomBytes() {
      return Long.MAX_VALUE;
    }
  }

  ShardStateMachine state() {
    return state;
  }

  StoredTransactions transactions() {
    return state.transactions();
  }

  long index() {
    return state.applied().last().index();
  }

  static Bytes encode(long epoch, Principal by, Command command) {
    return EnvelopeCodec.encode(
        new CommandEnvelope(
            1,
            epoch,
            new RequestId(1, 1, 1),
            by.name(),
            by.revision(),
            0,
            0,
            0,
            0,
            command,
            null,
            null));
  }

  /// Applies commands in one batch.
  void apply(List<Bytes> commands) {
    long index = index();
    var entries = new ArrayList<Entry>();
    for (var command : commands) {
      entries.add(new Entry(++index, 1, Entry.Kind.COMMAND, command));
    }
    var after = new SnapshotMark(new LogPosition(index, 1), state.applied().configuration());
    var done = new boolean[1];
    state.apply(entries, after, () -> done[0] = true);
    until(() -> done[0]);
  }

  private void until(java.util.function.BooleanSupplier reached) {
    if (!simulation.runUntil(reached, LIMIT)) {
      throw new AssertionError("the shard does not continue");
    }
  }

  private Object apply(Command command, Principal by) {
    apply(List.of(encode(0, by, command)));
    return results.getLast();
  }

  StepResult step(Command.TransactionStep step) {
    return step(step, Principal.NOBODY);
  }

  StepResult step(Command.TransactionStep step, Principal by) {
    return (StepResult) apply(step, by);
  }

  /// Applies a change. Returns its error, or null if it succeeded.
  @Nullable ErrorCode change(Mutation change) {
    return apply(new Command.Change(change), Principal.NOBODY) instanceof Outcome.Rejected(var code)
        ? code
        : null;
  }

  void settle(Command command) {
    apply(command, Principal.NOBODY);
  }

  /// Closes the state and opens it again. Changes that were not durable are applied again.
  void reopen(List<Bytes> log) {
    state.flushAlone();
    until(() -> state.durableIndex() == index());
    state.close();
    engine = openEngine();
    state = open();
    if (index() != log.size()) {
      throw new AssertionError("the state is not that of the last entry");
    }
  }

  /// Prepares the stored state for a new cluster without members.
  void refound() {
    MembershipReset.refound(env.clock(), state.engine(), List.of(), new TreeMap<>());
  }

  /// Replaces the state by that of `other`.
  void restore(TestShard other) {
    var source = other.state.snapshot(other.index(), false);
    while (!source.isReady()) {
      simulation.runFor(Duration.ofSeconds(1));
    }
    var sink = state.restore();
    for (var part = source.next(); part != null; part = source.next()) {
      sink.add(part.content());
    }
    sink.seal();
    var done = new boolean[1];
    sink.install(source.mark(), () -> done[0] = true);
    until(() -> done[0]);
    source.close();
  }

  /// All keys with their values and revisions.
  List<String> keys() {
    var all = new ArrayList<String>();
    try (var reading = state.store().range(RangeQuery.of(Span.prefix(Bytes.EMPTY)))) {
      for (var pair : reading.run().pairs()) {
        all.add(pair.key().toUtf8() + "=" + pair.value().toUtf8() + "@" + pair.modRevision());
      }
    }
    return all;
  }

  /// All rows of the engine.
  Map<Bytes, Bytes> rows() {
    var rows = new TreeMap<Bytes, Bytes>();
    try (var view = state.engine().view();
        var cursor = view.scan(KeyRange.ALL, Order.ASCENDING)) {
      while (cursor.next()) {
        rows.put(cursor.key().detached(), cursor.value().detached());
      }
    }
    return rows;
  }

  /// The rows that only one of two replicas has, or whose values differ.
  List<String> rowsOtherThan(TestShard other) {
    var own = new TreeSet<String>();
    rows().forEach((key, value) -> own.add(key + " " + value));
    var others = new TreeSet<String>();
    other.rows().forEach((key, value) -> others.add(key + " " + value));
    var different = new ArrayList<String>();
    own.stream().filter(row -> !others.contains(row)).forEach(different::add);
    others.stream().filter(row -> !own.contains(row)).forEach(different::add);
    return different;
  }

  @Override
  public boolean awaits(RequestId request) {
    return true;
  }

  @Override
  public void applied(RequestId request, Outcome outcome) {
    results.add(outcome);
  }

  @Override
  public void applied(RequestId request, StepResult result) {
    results.add(result);
  }

  @Override
  public void settled(RequestId request, @Nullable ErrorCode refused) {
    results.add(refused == null ? "settled" : refused);
  }

  @Override
  public void membersChanged() {}

  @Override
  public void shardMapChanged() {}

  @Override
  public void restored() {}

  @Override
  public void lead(Role role, long term, long leader) {}
}

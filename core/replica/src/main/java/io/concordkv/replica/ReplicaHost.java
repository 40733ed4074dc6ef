package io.concordkv.replica;

import io.concordkv.base.Check;
import io.concordkv.base.env.Env;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.raft.Entry;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.memory.LogMemory;
import io.concordkv.replica.peer.HeartbeatBatcher;
import io.concordkv.replica.peer.StoreLiveness;
import io.concordkv.replica.timing.EarlyVotes;
import io.concordkv.replica.timing.TickTimer;
import io.concordkv.replica.wire.HeartbeatBatchCodec;
import io.concordkv.replica.wire.LogRecord;
import io.concordkv.replica.wire.QuiesceFrame;
import io.concordkv.storage.wal.Wal;
import io.concordkv.storage.wal.WalDamage;
import io.concordkv.storage.wal.WalScrub;
import io.concordkv.storage.wal.WalTail;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The groups of one event loop, with the log and the transport that they share.
public final class ReplicaHost implements AutoCloseable {
  /// Frames of this kind and above belong to the node, not to replication.
  public static final int FIRST_NODE_KIND = 64;

  /// Number of heartbeats between two nodes in the time after which a silent node counts as dead.
  private static final int BEATS = 3;

  private final Env env;
  private final HeartbeatBatcher transport;
  private final HostConfig config;
  private final Receiver others;
  private final Wal wal;
  private final RecoveredLogs logs;
  private final TreeSet<Long> known;
  private final ReplicaTombstones tombstones = new ReplicaTombstones();
  private final TreeMap<Long, Replica> replicas = new TreeMap<>();
  private final ArrayDeque<Replica> scheduled = new ArrayDeque<>();
  private final QuiescedGroups quiescedGroups = new QuiescedGroups();
  private final StoreLiveness liveness;
  private final QuiesceFrame.Beat beat;
  private final SendBudget budget;
  private final LogMemory memory;
  private final TickTimer ticks;
  private final EarlyVotes earlyVotes = new EarlyVotes();
  private LongConsumer woken = _ -> {};

  private long trimTo;

  private boolean lossStored;
  private boolean keepsSegments;
  private boolean freed;
  private int beatTicks;
  private @Nullable Runnable periodicWork;
  private long workTicks;
  private boolean turnPosted;
  private boolean closed;

  private ReplicaHost(Env env, Transport transport, HostConfig config, Receiver others) {
    this.env = env;
    this.transport = new HeartbeatBatcher(transport);
    this.config = config;
    this.others = others;
    liveness = new StoreLiveness(config.silentTicks());
    beat = new QuiesceFrame.Beat(env.random("replica/life").nextLong() | 1);
    budget = SendBudget.of(config, env.memory());
    memory = new LogMemory(env.memory());
    logs = new RecoveredLogs(env, config, tombstones);
    wal = Wal.openAt(env, config.directory(), config.wal(), logs::replay, logs::damaged);
    known = new TreeSet<>(logs.groups());
    ticks =
        new TickTimer(env, config.tick(), config.silentTicks(), quiescedGroups::calm, this::tick);
    transport.onFrame(this::receive);
    transport.onDisconnect(_ -> ticks.hasten());
  }

  /// Opens and reads the log. Blocks. `others` receives the frames that are not about replication.
  public static ReplicaHost open(Env env, Transport transport, HostConfig config, Receiver others) {
    return new ReplicaHost(env, transport, config, others);
  }

  /// The state of the log's end when it was opened.
  public WalTail tail() {
    return wal.tail();
  }

  /// The unreadable parts of the log. Groups that started nevertheless do not need them, or get the
  /// entries from other members.
  public List<WalDamage> damages() {
    return logs.damages();
  }

  /// Checks the complete segments of the log.
  public WalScrub scrub() {
    return wal.scrub();
  }

  /// As [Wal#writeNanos].
  public long logWriteNanos() {
    return wal.writeNanos();
  }

  /// As [Wal#verify].
  public void verifyLog(Consumer<String> overwritten) {
    wal.verify(overwritten);
  }

  /// As [Wal#halt]. The replicas acknowledge nothing more, and leaders transfer their leadership.
  public void halt() {
    wal.halt();
    wakeAll(Replica::leads);
  }

  public boolean isHalted() {
    return wal.isHalted();
  }

  /// Whether `damage` is in a part of the log that still exists.
  public boolean holds(WalDamage damage) {
    return wal.has(damage);
  }

  /// Removes a damaged part of the log: makes the state of every group durable, and trims the log
  /// beyond the damage, even if followers still need the entries.
  public void trimDamaged(WalDamage damage) {
    trimTo = Math.max(trimTo, damage.to());
  }

  /// As [#trimDamaged], for all complete segments.
  public void trimSegments() {
    trimTo = Math.max(trimTo, wal.segmentStart(wal.end()));
  }

  /// Whether segments are about to be deleted.
  public boolean isTrimming() {
    return trimmingDamage() || wal.isTrimming();
  }

  /// Declares that `group` and all later groups were created after the log was opened, so its
  /// damage does not concern them. From now on, an earlier group without records starts as a
  /// suspect member after any damage, as after a lost end of the log.
  public void intactFrom(long group) {
    logs.intactFrom(group);
  }

  /// Declares that the log may have lost all records of some groups before this start. A group
  /// without records then starts as a suspect member, unless [#intactFrom] excludes it.
  public void assumeLostGroups() {
    logs.assumeLostGroups();
  }

  /// While `kept`, no segment is deleted, so the next start finds the same damage.
  public void keepSegments(boolean kept) {
    freed |= keepsSegments;
    keepsSegments = kept;
  }

  /// Whether the removal of a damaged part is in progress.
  public boolean trimmingDamage() {
    return wal.start() < trimTo;
  }

  /// Reports each quiesced group that wakes to `observer`. On the loop.
  public void onWake(LongConsumer observer) {
    woken = observer;
  }

  /// The size of the entries of all groups that are not yet applied.
  public long unappliedBytes() {
    return memory.unappliedBytes();
  }

  /// Whether the log has records of `group`.
  public boolean has(long group) {
    return known.contains(group);
  }

  /// Appends the configuration `next` to the log of a group, and marks all entries as committed,
  /// without a quorum. Use it only after the permanent loss of the quorum. Entries that only the
  /// lost members had are lost. If those members return, the group has two different histories.
  /// Call it instead of [#start]. The only voter of a group also continues without a lost end of
  /// its log.
  ///
  /// Returns the action that appends the records; [#sync] makes them durable. Null if the replica
  /// lacks its state, or is no member at the end of its log.
  ///
  /// @param skipped the number of terms to leave out
  public @Nullable Runnable prepareForce(
      ReplicaConfig config, SnapshotMark applied, ConfigurationEntry next, long skipped) {
    var action = prepareForceAndRead(config, applied, next, skipped);
    if (action == null) {
      return null;
    }
    return () -> {
      var _ = action.get();
    };
  }

  /// As [#prepareForce]. The action returns the entries of the log.
  public @Nullable Supplier<List<Entry>> prepareForceAndRead(
      ReplicaConfig config, SnapshotMark applied, ConfigurationEntry next, long skipped) {
    var found = recovery(config, applied, true);
    if (!found.isUsableBy(this.config.node())) {
      return null;
    }
    var forced = found.force(next, skipped);
    return () -> {
      forced.repair().forEach(record -> wal.append(record.encode(config.group())));
      return forced.entries();
    };
  }

  /// Runs `then` after all records so far are durable.
  public void sync(Runnable then) {
    wal.sync(wal.end(), then);
  }

  /// Creates a log behind `mark` for a group without one whose state exists. Call it instead of
  /// [#start]; `then` runs after the log is durable.
  public void found(long group, SnapshotMark mark, Runnable then) {
    Check.that(!has(group), "a group is founded once");
    ReplicaRecovery.founding(mark).forEach(record -> wal.append(record.encode(group)));
    wal.sync(wal.end(), then);
  }

  private ReplicaRecovery recovery(ReplicaConfig config, SnapshotMark applied, boolean forced) {
    Check.that(!replicas.containsKey(config.group()), "a group is started once");
    Check.that(config.raft().id() == this.config.node(), "a member is known by its node's id");
    var recovery = logs.take(config, applied, wal.tail(), forced);
    if (recovery.suspect()) {
      // A part of the repair alone would look like the log of a trusted member.
      wal.joinUntilSync();
    }
    storeLoss();
    return recovery;
  }

  /// Marks the groups that are not started as suspect if the end of the log was lost. The log
  /// reports that loss only until its first write, and these groups may start after the next crash.
  private void storeLoss() {
    if (wal.tail() == WalTail.LOST && !lossStored) {
      lossStored = true;
      wal.joinUntilSync();
      logs.groups().forEach(group -> wal.append(new LogRecord.Suspect(true).encode(group)));
    }
  }

  /// Whether `group`, which is not started yet, has other voters that can send their state.
  public boolean mayRenew(long group) {
    return logs.hasOtherVoters(group);
  }

  /// Starts the replica of a group from its log. Once per group, on the loop.
  public Replica start(ReplicaConfig config, StateMachine machine) {
    return start(env, config, machine);
  }

  /// As [#start(ReplicaConfig, StateMachine)], with the replica's own view of this host's
  /// environment.
  public Replica start(Env scope, ReplicaConfig config, StateMachine machine) {
    long group = config.group();
    var recovery = recovery(config, machine.applied(), false);
    var replica =
        new Replica(
            scope,
            transport,
            wal,
            this.config,
            config,
            machine,
            recovery,
            budget,
            memory,
            liveness::lives,
            this::wake,
            () -> freed = true);
    known.add(group);
    replicas.put(group, replica);
    quiescedGroups.add(replica);
    wake(replica);
    ticks.start();
    ticks.hasten();
    return replica;
  }

  /// The term in which the last replica of `group` was removed from this node; 0: never.
  public long removedIn(long group) {
    return tombstones.term(group);
  }

  /// Drops the tombstones of the groups that `gone` accepts: they no longer exist anywhere.
  public void forgetRemoved(LongPredicate gone) {
    tombstones.forget(gone);
  }

  /// The groups with records in the log whose replica is not started.
  public List<Long> unstarted() {
    return logs.groups();
  }

  /// Ends the replica of `group`, if it is started, and makes its log records void. `then` runs
  /// after this is durable. No callback of the replica runs after this call.
  ///
  /// @param term no message of an earlier or of this term concerns a later replica of the group
  ///   here
  public void remove(long group, long term, Runnable then) {
    var replica = replicas.remove(group);
    if (replica != null) {
      replica.close();
      quiescedGroups.remove(group);
    }
    logs.remove(group, term, wal.end());
    known.remove(group);
    earlyVotes.take(group, (_, _) -> {});
    freed = true;
    storeLoss();
    wal.append(new LogRecord.Removed(term, false).encode(group));
    wal.sync(wal.end(), then);
  }

  /// Stops ticks and sending, and fails waiting reads. No callback runs after this.
  @Override
  public void close() {
    if (!closed) {
      closed = true;
      ticks.close();
      replicas.values().forEach(Replica::close);
      wal.close();
    }
  }

  /// Whether a frame of this node has arrived recently, and its connection has not closed since.
  public boolean hears(long node) {
    return liveness.lives(node);
  }

  private void receive(long from, Frame frame) {
    if (closed) {
      return;
    }
    if (liveness.heard(from)) {
      // Leaders may have quiesced while the node was dead. If it restarts, its member is active.
      wakeAll(replica -> replica.leadsMember(from));
    }
    if (frame.kind() >= FIRST_NODE_KIND) {
      others.receive(from, frame);
      return;
    }
    switch (frame.kind()) {
      case HeartbeatBatchCodec.BUNDLE ->
          HeartbeatBatchCodec.decode(frame).forEach(each -> toReplica(from, each));
      case QuiesceFrame.BEAT -> {
        var told = (QuiesceFrame.Beat) QuiesceFrame.decode(frame);
        if (liveness.beat(from, told.life())) {
          // A member there may have lost entries, and only a message of its leader shows that.
          wakeAll(replica -> replica.leader() == from || replica.leadsMember(from));
        }
      }
      default -> toReplica(from, frame);
    }
  }

  private void toReplica(long from, Frame frame) {
    var replica = replicas.get(frame.group());
    if (replica == null || !replica.started()) {
      earlyVotes.add(from, frame);
    } else {
      replica.receive(from, frame);
      if (frame.kind() == QuiesceFrame.QUIESCE && replica.quiesced()) {
        quiescedGroups.markQuiesced(replica);
      }
    }
  }

  private void wakeAll(Predicate<Replica> concerned) {
    quiescedGroups.matching(concerned).forEach(this::wake);
  }

  /// Schedules an iteration of a group, after all inputs that arrived together.
  private void wake(Replica replica) {
    if (replica.quiesced()) {
      replica.unquiesce();
      quiescedGroups.wake(replica);
      woken.accept(replica.group());
    }
    if (replica.schedule()) {
      scheduled.add(replica);
      if (replica.started()) {
        earlyVotes.take(replica.group(), replica::receive);
      }
    }
    if (!turnPosted && !closed) {
      turnPosted = true;
      env.loop().post(this::turn);
    }
  }

  private void turn() {
    turnPosted = false;
    int count = scheduled.size();
    for (int i = 0; i < count && !closed; i++) {
      var replica = scheduled.remove();
      replica.turn();
      if (!replica.quiet()) {
        ticks.hasten();
      }
    }
    transport.flush();
  }

  private void tick(int count) {
    budget.tick();
    if (trimmingDamage()) {
      replicas.values().forEach(replica -> replica.trimUpTo(trimTo));
    }
    if (!env.fault("host/tick-lost")) {
      tickGroups(count);
    }
    transport.flush();
    syncLeftovers();
    var work = periodicWork;
    workTicks -= count;
    if (work != null && workTicks <= 0) {
      periodicWork = null;
      work.run();
    }
  }

  /// Runs `work` once after `delay`, with a tick if ticks are frequent enough: one wake-up of the
  /// loop then serves both. At most one work waits.
  public void afterTicks(Duration delay, Runnable work) {
    if (ticks.runs() && config.tick().compareTo(delay) <= 0) {
      workTicks = delay.toNanos() / config.tick().toNanos();
      periodicWork = work;
    } else {
      env.loop().after(delay, work);
    }
  }

  private void tickGroups(int count) {
    for (long dead : liveness.tick(count, transport::connected)) {
      for (var replica : quiescedGroups.matching(replica -> replica.leader() == dead)) {
        wake(replica);
        replica.contact().leaderSilent(dead);
      }
      wakeAll(replica -> replica.leads() && !replica.mayQuiesce());
    }
    if (!env.fault("host/tick-lost")) {
      quiescedGroups.tick(count);
    }
    quiescedGroups.trimLogs(wal.segmentStart(wal.end()), trimmingDamage());
    if (freed) {
      freed = false;
      trimWal();
    }
    beatTicks += count;
    if (beatTicks >= Math.min(BEATS, config.silentTicks() / BEATS)) {
      beatTicks = 0;
      sendBeats();
    }
  }

  /// A leader quiesces without the members on silent nodes. A learner, or a member with an empty
  /// log, sends nothing by itself. So its node answers heartbeats, which wakes that leader.
  private void sendBeats() {
    var nodes = new TreeSet<>(quiescedGroups.peerNodes());
    if (quiescedGroups.missesLeader()) {
      nodes.addAll(liveness.beating());
    }
    nodes.remove(config.node());
    nodes.forEach(node -> transport.send(node, beat.encode(0)));
  }

  /// The commit index is written without its own sync and becomes durable with the next one. After
  /// a time without writes it is synced anyway, so that a restart or a tool that reads the log
  /// knows the committed entries.
  private void syncLeftovers() {
    if (wal.durable() < wal.end()) {
      wal.sync(wal.end(), () -> {});
    }
  }

  /// Deletes the segments that no group needs. A group that is not started needs all of them.
  private void trimWal() {
    if (closed || keepsSegments || !logs.isEmpty() || replicas.isEmpty()) {
      return;
    }
    long to = replicas.values().stream().mapToLong(Replica::released).min().orElseThrow();
    if (tombstones.moveBehind(wal.segmentStart(to), wal)) {
      wal.sync(wal.end(), () -> wal.trim(to));
    } else {
      wal.trim(to);
    }
  }
}

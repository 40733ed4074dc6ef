package io.concordkv.replica;

import io.concordkv.base.env.Env;
import io.concordkv.replica.memory.LogMemory;
import io.concordkv.replica.peer.HeartbeatBatcher;
import io.concordkv.replica.peer.StoreLiveness;
import io.concordkv.replica.timing.EarlyVotes;
import io.concordkv.replica.timing.TickTimer;
import io.concordkv.replica.wire.HeartbeatBatchCodec;
import io.concordkv.replica.wire.QuiesceFrame;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Runs the groups of one event loop: passes frames and ticks to their replicas, and schedules
/// their iterations. The groups share one transport and one [SharedLog].
public final class ReplicaHost implements AutoCloseable {
  /// Frames of this kind and above belong to the node, not to replication.
  public static final int FIRST_NODE_KIND = 64;

  /// Number of heartbeats between two nodes in the time after which a silent node counts as dead.
  private static final int BEATS = 3;

  private final Env env;
  private final HeartbeatBatcher transport;
  private final HostConfig config;
  private final Receiver others;
  private final SharedLog log;
  private final TreeMap<Long, Replica> replicas = new TreeMap<>();

  /// The replicas with inputs for the next iteration, each at most once.
  private final ArrayDeque<Replica> scheduled = new ArrayDeque<>();

  private final QuiescedGroups quiescedGroups = new QuiescedGroups();
  private final StoreLiveness liveness;
  private final QuiesceFrame.Beat beat;
  private final SendBudget budget;
  private final LogMemory memory;
  private final TickTimer ticks;
  private final EarlyVotes earlyVotes = new EarlyVotes();

  /// The observer of [#onWake].
  private LongConsumer woken = _ -> {};

  /// The ticks since the last heartbeat to the other nodes.
  private int beatTicks;

  /// The task of [#afterTicks], or null if none waits for a tick.
  private @Nullable Runnable periodicWork;

  /// The ticks until `periodicWork` is due.
  private long workTicks;

  /// Whether the next iteration is posted to the loop.
  private boolean iterationPosted;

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
    log = new SharedLog(env, config);
    ticks =
        new TickTimer(env, config.tick(), config.silentTicks(), quiescedGroups::calm, this::tick);
    transport.onFrame(this::receive);
    transport.onDisconnect(_ -> ticks.hasten());
  }

  /// Opens and reads the log. Blocks. `others` receives the frames that are not about replication.
  public static ReplicaHost open(Env env, Transport transport, HostConfig config, Receiver others) {
    return new ReplicaHost(env, transport, config, others);
  }

  public SharedLog log() {
    return log;
  }

  /// Stops all writes to the log. The replicas acknowledge nothing more, and leaders transfer their
  /// leadership.
  public void halt() {
    log.wal.halt();
    wakeAll(Replica::leads);
  }

  /// Reports each quiesced group that wakes to `observer`. On the loop.
  public void onWake(LongConsumer observer) {
    woken = observer;
  }

  /// The size of the entries of all groups that are not yet applied.
  public long unappliedBytes() {
    return memory.unappliedBytes();
  }

  /// Starts the replica of a group from its log. Once per group, on the loop.
  public Replica start(ReplicaConfig config, StateMachine machine) {
    return start(env, config, machine);
  }

  /// Starts the replica of a group from its log, with `scope` as its own view of this host's
  /// environment. Once per group, on the loop.
  public Replica start(Env scope, ReplicaConfig config, StateMachine machine) {
    long group = config.group();
    var recovery = log.start(config, machine.applied());
    var replica =
        new Replica(
            scope,
            transport,
            log.wal,
            this.config,
            config,
            machine,
            recovery,
            budget,
            memory,
            liveness::lives,
            this::wake,
            log::released);
    replicas.put(group, replica);
    quiescedGroups.add(replica);
    wake(replica);
    ticks.start();
    ticks.hasten();
    return replica;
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
    earlyVotes.take(group, (_, _) -> {});
    log.remove(group, term, then);
  }

  /// Stops ticks and sending, and fails waiting reads. No callback runs after this.
  @Override
  public void close() {
    if (!closed) {
      closed = true;
      ticks.close();
      replicas.values().forEach(Replica::close);
      log.wal.close();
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
    if (!iterationPosted && !closed) {
      iterationPosted = true;
      env.loop().post(this::iterate);
    }
  }

  private void iterate() {
    iterationPosted = false;
    int count = scheduled.size();
    for (int i = 0; i < count && !closed; i++) {
      var replica = scheduled.remove();
      replica.iterate();
      if (!replica.quiet()) {
        ticks.hasten();
      }
    }
    transport.flush();
  }

  private void tick(int count) {
    budget.tick();
    log.releaseDamaged(replicas.values());
    if (!env.fault("host/tick-lost")) {
      tickGroups(count);
    }
    transport.flush();
    log.syncLeftovers(count);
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
    quiescedGroups.trimLogs(log.wal.segmentStart(log.wal.end()), log.trimmingDamage());
    if (!closed) {
      log.trim(replicas.values());
    }
    beatTicks += count;
    if (beatTicks >= Math.min(BEATS, config.silentTicks() / BEATS)) {
      beatTicks = 0;
      sendBeats();
    }
  }

  /// A leader quiesces without the members on silent nodes. A learner, or a member with an empty
  /// log, sends nothing by itself. So its node responds to heartbeats, which wakes that leader.
  private void sendBeats() {
    var nodes = new TreeSet<>(quiescedGroups.peerNodes());
    if (quiescedGroups.missesLeader()) {
      nodes.addAll(liveness.beating());
    }
    nodes.remove(config.node());
    nodes.forEach(node -> transport.send(node, beat.encode(0)));
  }
}

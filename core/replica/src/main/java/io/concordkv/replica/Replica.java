package io.concordkv.replica;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.raft.ConfigChange;
import io.concordkv.raft.Entry;
import io.concordkv.raft.Message;
import io.concordkv.raft.ProposeResult;
import io.concordkv.raft.RaftBacklog;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Ready;
import io.concordkv.raft.Role;
import io.concordkv.raft.SiteLayout;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.raft.consensus.RaftNode;
import io.concordkv.replica.memory.LogMemory;
import io.concordkv.replica.timing.EntryTimes;
import io.concordkv.replica.timing.WriteSteps;
import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.replica.wire.QuiesceFrame;
import io.concordkv.storage.wal.Wal;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.util.List;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// One member of a Raft group on this node. All methods are called on its loop.
///
/// Inputs (messages, proposals, ticks) only change the state of Raft and request an iteration
/// ([#iterate()]). One iteration handles all inputs that arrived together:
/// 1. It writes new entries and the hard state to the log, and one sync makes them durable.
/// 2. It sends the messages of Raft. Messages that depend on the log wait for the sync.
/// 3. It passes committed entries to the [StateMachine] ([EntryApplier]).
/// 4. It responds to the linearizable reads whose index is applied.
///
/// Batches thus grow with the load, and no timer delays them. Invariant: a member acknowledges
/// entries and votes only after they are durable.
public final class Replica {
  private final Env env;
  private final Transport transport;
  private final Wal wal;
  private final ReplicaConfig config;
  private final StateMachine machine;
  private final Consumer<Replica> wake;
  private final MessageCodec codec;
  private final RaftNode raft;
  private final GroupWriter writer;
  private final EntryApplier applying;
  private final ReadIndexRequests reads;
  private final GroupLogTrimmer trimming;
  private final SnapshotInstaller installing;
  private final Quiescence quiescence;
  private final LeaderContact contact;
  private final UnsyncedOutputs unsynced;
  private final ReplicaProgress progress;

  /// Whether a stored suspicion stays in the log although Raft has resolved it.
  private boolean keepsSuspicion;

  /// Whether the host has this replica in its queue for the next iteration.
  private boolean scheduled;

  /// Whether the start is complete. Before that, the replica refuses proposals.
  private boolean started;

  private boolean closed;

  /// The role in the last [Ready].
  private Role role = Role.FOLLOWER;

  /// The leader in the last [Ready], or 0 if none is known.
  private long leader;

  /// The term in the last [Ready].
  private long term;

  /// The commit index in the last [Ready].
  private long committed;

  private final EntryTimes times = new EntryTimes();

  Replica(
      Env env,
      Transport transport,
      Wal wal,
      HostConfig host,
      ReplicaConfig config,
      StateMachine machine,
      ReplicaRecovery recovery,
      SendBudget budget,
      LogMemory memory,
      LongPredicate lives,
      Consumer<Replica> wake,
      Runnable logFreed) {
    this.env = env;
    this.transport = transport;
    this.wal = wal;
    this.config = config;
    this.machine = machine;
    this.wake = wake;
    var applied = machine.applied();
    long start = recovery.start().last().index();
    var name = Long.toHexString(config.group());
    codec = new MessageCodec(config.group());
    raft =
        new RaftNode(
            config.raft().withSuspect(recovery.suspect()),
            env.random("replica/raft/" + name),
            recovery.start(),
            recovery.entries(),
            recovery.hardState(),
            Math.max(applied.last().index(), start));
    writer = new GroupWriter(env, wal, config.group(), recovery);
    unsynced = new UnsyncedOutputs(wal, this::complete, this::wake);
    applying = new EntryApplier(machine, Math.max(applied.last().index(), start), this::applied);
    int election = config.raft().electionTicks();
    progress = new ReplicaProgress(raft, wal, machine, applying, unsynced, host.tick(), election);
    long token = env.random("replica/reads/" + name).nextLong();
    reads = new ReadIndexRequests(raft, token, election, host.tick());
    quiescence = new Quiescence(env, config, raft, lives, transport);
    contact = new LeaderContact(env, config.raft(), raft, quiescence, transport);
    term = recovery.hardState().term();
    committed = recovery.hardState().committed();
    trimming =
        new GroupLogTrimmer(
            env,
            wal,
            host.wal().segmentBytes(),
            config,
            machine,
            applying,
            writer,
            raft,
            recovery,
            memory,
            logFreed);
    installing =
        new SnapshotInstaller(
            this, env, config, transport, machine, budget, raft, applying, trimming, reads);
    if (recovery.lacksState()) {
      installing.renewal().beginWithoutState();
    }
    writer.repair(recovery.repair());
    wal.sync(wal.end(), this::start);
  }

  /// Appends `command` to the log, in one batch with the other proposals of this iteration.
  public ProposeResult propose(Bytes command) {
    if (!started || closed) {
      return new ProposeResult.NotLeader(0);
    }
    if (wal.overloaded()
        || env.fault("replica/overloaded")
        || (leads() && !trimming.memory().admits(Entry.bytes(command)))) {
      return new ProposeResult.Overloaded();
    }
    var result = raft.propose(List.of(command));
    if (result instanceof ProposeResult.Accepted) {
      wake.accept(this);
    } else {
      trimming.memory().countUnapplied();
    }
    return result;
  }

  /// Appends a configuration change to the leader's log. It takes effect when it is applied, and
  /// every state machine receives the entry with `context`.
  public ProposeResult changeConfig(ConfigChange change, Bytes context) {
    if (!started || closed) {
      return new ProposeResult.NotLeader(0);
    }
    var result = raft.changeConfig(change, context);
    wake.accept(this);
    return result;
  }

  /// Runs `then` with an index after that index is applied here and the read is linearizable. Runs
  /// it with 0 if no leader confirmed the read in time, or if too many reads wait.
  public void readIndex(LongConsumer then) {
    if (!closed && !env.fault("replica/read-refused") && reads.add(then)) {
      wake.accept(this);
    } else {
      env.loop().post(() -> then.accept(0));
    }
  }

  public boolean transferLeadership(long to) {
    boolean begun = started && !closed && raft.transferLeadership(to);
    wake.accept(this);
    return begun;
  }

  /// Sets whether the leader keeps its commit index, as if all acknowledgements were late. The hold
  /// ends with the leadership.
  public void holdCommits(boolean held) {
    raft.holdCommits(held);
    wake();
  }

  /// Sets whether this member is about to leave the group, so that no leader hands over to it by
  /// itself.
  public void leaving(boolean leaving) {
    raft.leaving(leaving);
  }

  /// Sets whether this member must not campaign while it is the only voter, because its disk may be
  /// an old copy.
  public void holdAsSoleVoter(boolean held) {
    raft.holdAsSoleVoter(held);
  }

  /// While `kept`, the log does not record the end of a suspicion. The member is trusted as usual,
  /// but would be suspect again after a restart.
  public void keepStoredSuspicion(boolean kept) {
    keepsSuspicion = kept;
    wake();
  }

  public void locate(SiteLayout sites) {
    raft.locate(sites);
    wake();
  }

  /// Ends the current term. A leader without another voter leads again in a later one.
  public void beginTerm() {
    raft.step(
        Message.VoteReply.refused(0, config.raft().id(), raft.status().hardState().term() + 1));
    wake.accept(this);
  }

  /// Replaces a damaged state by that of a peer. False if no other voter can have the state.
  public boolean renewState() {
    wake.accept(this);
    return installing.renewal().begin();
  }

  /// Whether the state is lost and that of a peer has not arrived.
  public boolean lacksState() {
    return installing.renewal().lacksState();
  }

  /// Whether a peer's state is replacing the local one.
  public boolean renewing() {
    return installing.renewal().active();
  }

  /// Runs `then` when the commit index is durable, so that a restart applies the same entries again
  /// without a leader. The log otherwise syncs that index only with the next entries.
  public void syncCommitIndex(Runnable then) {
    wal.sync(wal.end(), then);
  }

  /// The number of committed but unapplied entries: a measure of overload.
  public long applyLag() {
    return Math.max(0, committed - applying.now().last().index());
  }

  /// The steps of the entry that the state machine has applied last, until now.
  public WriteSteps latestSteps() {
    return times.steps(machine.applied().last().index(), env.clock().nanos());
  }

  /// How often a leader has shown since the start that this member lacks acknowledged entries.
  public int reverts() {
    return writer.reverts();
  }

  public ReplicaProgress progress() {
    return progress;
  }

  public RaftStatus status() {
    return raft.status();
  }

  /// Whether this member leads, and its lease lets it serve reads at this moment. For the
  /// simulator's invariants.
  public boolean leaseHolds() {
    return !closed && raft.leaseHolds(env.clock().nanos());
  }

  /// The sizes of Raft's queues, for the simulator's invariants.
  public RaftBacklog backlog() {
    return raft.backlog();
  }

  /// The entry at `index`, durable or not, or null if the log lacks it.
  public @Nullable Entry entry(long index) {
    return raft.entry(index);
  }

  boolean closed() {
    return closed;
  }

  /// Whether the log is durable, so that this member takes part in its group.
  boolean started() {
    return started;
  }

  /// Requests an iteration.
  void wake() {
    wake.accept(this);
  }

  /// False if an iteration is already requested.
  boolean schedule() {
    boolean was = scheduled;
    scheduled = true;
    return !was;
  }

  void receive(long from, Frame frame) {
    if (!started || closed) {
      return;
    }
    if (frame.kind() == QuiesceFrame.QUIESCE) {
      iterate(); // handles the inputs before this frame
      var quiesce = (QuiesceFrame.Quiesce) QuiesceFrame.decode(frame);
      if (!quiescence.told(from, quiesce, quiet())) {
        wake.accept(this);
      }
      return;
    }
    if (quiescence.quiesced()) {
      if (frame.kind() == MessageCodec.HEARTBEAT_REPLY) {
        return; // to the last heartbeat before quiescence
      }
      wake.accept(this);
    }
    contact.heard(from == leader);
    if (frame.kind() <= MessageCodec.LAST_KIND) {
      var message = MessageCodec.decode(from, config.raft().id(), frame);
      if (trimming.memory().admits(message) && progress.admits(message, leads(), term)) {
        raft.step(message);
        writer.suspect(writer.isSuspect() || raft.isSuspect());
      }
      wake.accept(this);
    } else if (progress.takesInput()) {
      installing.receive(from, frame);
    }
  }

  void tick(int count) {
    if (!started || closed || quiescence.tick(count, leads() && quiet() && !wal.isHalted())) {
      return;
    }
    tellTime();
    progress.tick(count);
    contact.watch(role, leader, applying.now().configuration().voters());
    for (int i = 0; i < count; i++) {
      raft.tick();
      reads.tick();
      installing.tick(role);
    }
    if (role == Role.LEADER) {
      contact.reportUnreachable(members());
    }
    var _ = trimLog();
    if (!quiet() || raft.hasReady()) {
      wake.accept(this);
    }
  }

  long group() {
    return config.group();
  }

  SortedSet<Long> members() {
    return applying.now().configuration().members();
  }

  /// Whether this member is quiesced, so that it does not tick.
  public boolean quiesced() {
    return quiescence.quiesced();
  }

  /// The leader at the time of quiescing.
  long leader() {
    return leader;
  }

  boolean leads() {
    return role == Role.LEADER;
  }

  boolean leadsMember(long node) {
    return leads() && members().contains(node);
  }

  /// On the leader: whether no work is in progress and every live member has all entries.
  boolean mayQuiesce() {
    return leads() && quiet() && quiescence.possible();
  }

  void unquiesce() {
    quiescence.unquiesce();
  }

  LeaderContact contact() {
    return contact;
  }

  /// Trims the log up to the durable state. Returns whether more may follow soon.
  boolean trimLog() {
    return started && !closed && !installing.underWay() && trimming.tick();
  }

  /// Whether nothing needs the next tick in time.
  boolean calm() {
    return quiet() && contact.isSteady(role);
  }

  boolean quiet() {
    return !scheduled
        && !writer.isSuspect()
        && installing.idle()
        && !applying.busy()
        && unsynced.isEmpty()
        && reads.idle()
        && committed == applying.now().last().index();
  }

  /// Handles the current output of Raft.
  void iterate() {
    scheduled = false;
    if (!started || closed) {
      return;
    }
    tellTime();
    if (!installing.underWay()) {
      reads.ask();
    }
    while (!installing.underWay() && !closed && raft.hasReady()) {
      handle(raft.ready());
    }
    codec.forget();
    trimming.memory().countUnapplied();
    installing.renew();
    writer.suspect(raft.isSuspect() || (keepsSuspicion && writer.isSuspect()));
  }

  /// Releases everything before `position` of the log.
  void trimUpTo(long position) {
    trimming.trimUpTo(position);
  }

  void close() {
    closed = true;
    unsynced.close();
    trimming.memory().close();
    installing.streams().close();
    reads.close();
  }

  long released() {
    return writer.released();
  }

  private void tellTime() {
    if (config.raft().leaseNanos() > 0) {
      raft.time(env.clock().nanos());
    }
  }

  private void start() {
    started = true;
    contact.watch(role, leader, applying.now().configuration().voters());
    wake.accept(this);
  }

  private void handle(Ready ready) {
    var hardState = ready.hardState();
    if (hardState != null) {
      committed = hardState.committed();
      times.committed(committed, env.clock().nanos());
    }
    lead(ready);
    ready.messages().forEach(this::send);
    var snapshot = ready.snapshot();
    if (snapshot == null) {
      persist(ready);
      applying.add(ready.committed());
    } else {
      installing.install(ready, snapshot);
    }
    for (var state : ready.readStates()) {
      reads.answered(state.token(), state.index(), applying.now().last().index());
    }
  }

  private void lead(Ready ready) {
    var hardState = ready.hardState();
    long newTerm = hardState == null ? term : hardState.term();
    if (ready.role() != role || ready.leader() != leader || newTerm != term) {
      if (role == Role.LEADER) {
        installing.streams().stopSending();
      }
      role = ready.role();
      leader = ready.leader();
      term = newTerm;
      contact.note(role, leader);
      machine.lead(role, term, leader);
    }
  }

  void persist(Ready ready) {
    writer.write(ready, raft);
    times.appended(ready.entries(), env.clock().nanos());
    unsynced.add(ready);
  }

  private void complete(Ready ready) {
    times.durable(ready.entries(), env.clock().nanos());
    ready.messagesAfterPersist().forEach(this::send);
    raft.persisted(ready);
  }

  private void send(Message message) {
    if (message instanceof Message.InstallSnapshot install) {
      installing.streams().start(install);
    } else {
      transport.send(message.to(), codec.encode(message));
    }
  }

  private void applied(List<Entry> entries, SnapshotMark now, long bytes) {
    if (closed) {
      return;
    }
    raft.applied(now.last().index());
    trimming.applied(entries, now.last().index(), bytes);
    reads.applied(now.last().index());
    wake.accept(this);
  }
}

package io.concordkv.node.requests;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.UpdateCopies;
import io.concordkv.node.command.WriteKey;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Commands without a result, each with its waiting request.
///
/// 1. A command waits here until a leader is known and connected, and is then sent to it.
/// 2. A command that a leader refuses was not proposed, so it is sent again later.
/// 3. An accepted command waits until it is applied here. If an ordered shard rejects its revision,
///    it is sent again.
/// 4. A command is lost with its leader if an entry of a later term is applied before it: a leader
///    proposes it only in the term for which it was sent ([LeaderForwarding]). It is then sent to
///    the next leader.
/// 5. At its deadline the outcome is unknown, and it fails.
///
/// Invariant: a command is sent again only if the first attempt can have no effect.
///
/// A command is not sent after its caller has ended the call.
public final class PendingWrites implements ShardComponent {
  /// The steps of slower writes are reported to their callers.
  private static final long SLOW_NANOS = 5_000_000;

  private final NodeConfig config;
  private final Clock clock;
  private final long group;
  private final long self;
  private final long incarnation;
  private final LeaderProposals proposals;
  private final LeaderForwarding forwarding;
  private final TransactionSteps steps;

  /// By sequence number, which is also the order of their deadlines.
  private final LinkedHashMap<Long, Waiter> waiters = new LinkedHashMap<>();

  /// Sequence numbers of the commands that no leader has accepted, in the order of the next
  /// attempts.
  private final LinkedHashSet<Long> unsent = new LinkedHashSet<>();

  /// Sequence numbers of the commands that a transaction has excluded. Nothing was done, so they
  /// are sent again when its locks have ended.
  private final LinkedHashSet<Long> locked = new LinkedHashSet<>();

  private final ShardStateMachine shard;
  private final Supplier<@Nullable ConcordException> memberRefusal;

  /// The last known leader and term.
  private KnownLeader leadership = KnownLeader.UNKNOWN;

  /// The last time at which a leader was lost, which selects the error of a timeout.
  private long leaderLostNanos;

  /// The sequence number of the last command.
  private long sequence;

  /// Total size of the waiting commands. A leader limits its uncommitted entries to the same size,
  /// so more would only wait here.
  private long bytes;

  private boolean closed;

  private static final class Waiter {
    final long sequence;
    final Bytes command;
    final long startNanos;
    final Reply<Result> reply;
    final Runnable settled;

    /// Only for the log of this node while it leads.
    final boolean here;

    /// The only term in which the command may be proposed, or [LeaderForwarding#NOT_SENT] while no
    /// leader has it.
    long term = LeaderForwarding.NOT_SENT;

    /// The number of the current attempt.
    int attempts;

    /// Whether its result may be in a snapshot that was installed here.
    boolean skipped;

    /// Whether it was applied here and only its result is missing.
    boolean executed;

    Waiter(
        long sequence,
        Bytes command,
        long startNanos,
        Reply<Result> reply,
        Runnable settled,
        boolean here) {
      this.here = here;
      this.sequence = sequence;
      this.command = command;
      this.startNanos = startNanos;
      this.reply = reply;
      this.settled = settled;
    }
  }

  /// @param memberRefusal returns the reason why this member accepts no command at all, or null
  public PendingWrites(
      NodeConfig config,
      Clock clock,
      long group,
      RequestId first,
      LeaderProposals proposals,
      Transport transport,
      ShardStateMachine shard,
      Supplier<@Nullable ConcordException> memberRefusal) {
    this.config = config;
    this.clock = clock;
    this.group = group;
    this.self = first.node();
    this.incarnation = first.incarnation();
    this.sequence = first.sequence();
    this.proposals = proposals;
    this.shard = shard;
    this.memberRefusal = memberRefusal;
    forwarding = new LeaderForwarding(group, transport, proposals);
    var firstStep = new RequestId(self, ~incarnation, sequence);
    steps = new TransactionSteps(config, clock, group, firstStep, proposals, shard.journal());
    leaderLostNanos = clock.nanos() - config.requestTimeout().toNanos();
    shard.transactions().observeReleases(this::retryLocked);
  }

  /// False while a split lets the shard refuse all changes of keys.
  boolean isServing() {
    return shard.tables().split().serves();
  }

  private void retryLocked() {
    for (long number : List.copyOf(locked)) {
      var waiter = waiters.get(number);
      if (waiter != null && !isLocked(waiter)) {
        locked.remove(number);
        send(waiter);
      }
    }
  }

  private boolean isLocked(Waiter waiter) {
    var transactions = shard.transactions();
    return transactions.hasIntents()
        && EnvelopeCodec.decode(waiter.command).command() instanceof Command.Change(var change)
        && transactions.holder(change) != null;
  }

  public int size() {
    return waiters.size() + steps.size();
  }

  /// The steps of transactions that this node proposes.
  public TransactionSteps steps() {
    return steps;
  }

  /// The proposals of this member as the leader.
  public LeaderProposals proposals() {
    return proposals;
  }

  public int unsent() {
    return unsent.size();
  }

  /// Sends `command` through the log. `reply` gets the result of its application on this node.
  public void submit(Command command, Reply<Result> reply) {
    submit(command, reply, () -> {}, false);
  }

  /// Sends a change with an optional idempotency key through the log. `reply` gets the result of
  /// its application on this node.
  void submit(Command.Change change, @Nullable WriteKey key, Reply<Result> reply) {
    submit(change, key, reply, () -> {}, false);
  }

  /// Sends a decision of the leader through the log. Fails at once on other members: a later leader
  /// may have newer information, such as a renewed lease.
  public void submitAsLeader(Command command, Reply<Result> reply) {
    submit(command, reply, () -> {}, true);
  }

  /// Sends a decision of the leader that has no result through the log, and runs `settled` after
  /// its application. Fails at once on other members.
  public void submitAsLeader(Command command, Runnable settled, Consumer<ConcordException> failed) {
    submit(command, Reply.from(_ -> {}, failed), settled, true);
  }

  /// Sends a command without a result through the log, and runs `settled` after its application on
  /// this node.
  public void submit(Command command, Runnable settled, Consumer<ConcordException> failed) {
    submit(command, Reply.from(_ -> {}, failed), settled, false);
  }

  /// Sends a command without a result through the log, for a `request` whose caller may end its
  /// call. Runs `settled` after its application on this node.
  public void submit(Command command, Reply<?> request, Runnable settled) {
    submit(command, RequestStep.of(request, _ -> {}), settled, false);
  }

  private void submit(Command command, Reply<Result> reply, Runnable settled, boolean here) {
    submit(command, null, reply, settled, here);
  }

  private void submit(
      Command command,
      @Nullable WriteKey key,
      Reply<Result> reply,
      Runnable settled,
      boolean here) {
    var refusal = closed ? new ConcordException(ErrorCode.STOPPED) : memberRefusal.get();
    refusal = refusal == null ? shard.clientRefusal(command) : refusal;
    if (refusal != null) {
      reply.failed(refusal);
      return;
    }
    if (waiters.size() >= config.maxPending()) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
      return;
    }
    long number = ++sequence;
    var id = new RequestId(self, incarnation, number);
    var encoded =
        EnvelopeCodec.encode(
            CommandEnvelope.of(
                group, id, reply.caller().principal(), clock.wall().toEpochMilli(), command, key));
    boolean copies =
        command instanceof JournalCommand
            || command instanceof UpdateCopies
            || command instanceof ShadowCommand;
    if (encoded.length() > (copies ? NodeConfig.MAX_ENTRY_BYTES : config.maxEntryBytes())) {
      reply.failed(new ConcordException(ErrorCode.REQUEST_TOO_LARGE));
      return;
    }
    if (bytes > 0 && bytes + encoded.length() > config.raft().maxUncommittedBytes()) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
      return;
    }
    var waiter = new Waiter(number, encoded, clock.nanos(), reply, settled, here);
    waiters.put(number, waiter);
    bytes += encoded.length();
    reply.whenCancelled(() -> cancel(waiter));
    send(waiter);
  }

  private void send(Waiter waiter) {
    waiter.term = LeaderForwarding.NOT_SENT;
    waiter.skipped = false;
    int attempt = ++waiter.attempts;
    if (waiter.reply.cancelled()) {
      fail(waiter, ErrorCode.CANCELED);
    } else if (waiter.here && !leadership.here()) {
      fail(waiter, ErrorCode.NOT_LEADER);
    } else if (leadership.leader() == 0) {
      unsent.add(waiter.sequence);
    } else if (leadership.here()) {
      var why = proposals.propose(waiter.command, later -> refusedHere(waiter, attempt, later));
      if (why != null) {
        refused(waiter, why);
      } else {
        waiter.term = proposals.acceptedTerm();
      }
    } else {
      waiter.term = forwarding.send(leadership, waiter.command);
      if (waiter.term == LeaderForwarding.NOT_SENT) {
        unsent.add(waiter.sequence);
      }
    }
  }

  /// The caller has ended its call.
  private void cancel(Waiter waiter) {
    if (waiters.containsKey(waiter.sequence)) {
      boolean waits = unsent.contains(waiter.sequence) || locked.contains(waiter.sequence);
      fail(waiter, waits ? ErrorCode.CANCELED : ErrorCode.TIMEOUT);
    }
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.FORWARD, FrameKind.FORWARD_IN_TERM, FrameKind.REFUSED);
  }

  @Override
  public void receive(long from, Frame frame) {
    if (FrameKind.REFUSED.matches(frame)) {
      refused(NodeFrames.readRefused(frame.payload()));
    } else {
      forwarding.receive(from, frame);
    }
  }

  /// A late refusal of an earlier attempt says nothing about the current one.
  private void refused(NodeFrames.Refused refused) {
    var waiter = waiters.get(refused.sequence());
    if (waiter != null && waiter.term == refused.term()) {
      refused(waiter, refused.why());
    }
  }

  private void refusedHere(Waiter waiter, int attempt, ErrorCode why) {
    if (waiter.attempts == attempt && waiters.containsKey(waiter.sequence)) {
      refused(waiter, why);
    }
  }

  /// The command was not proposed: it waits for the next attempt, or fails if there is none.
  private void refused(Waiter waiter, ErrorCode why) {
    waiter.term = LeaderForwarding.NOT_SENT;
    boolean later = why == ErrorCode.NOT_LEADER || why == ErrorCode.MEMBERS_CHANGING;
    if (later && !waiter.here) {
      unsent.add(waiter.sequence);
    } else {
      fail(waiter, why);
    }
  }

  public boolean awaits(RequestId request) {
    var waiter = isOwn(request) ? waiters.get(request.sequence()) : null;
    return waiter != null && !waiter.reply.cancelled();
  }

  /// Tries to raise the memory for the response to `request` to `bytes`. Returns the size that the
  /// response may have.
  public long reserveAnswer(RequestId request, long bytes) {
    var waiter = waiters.get(request.sequence());
    return waiter != null && waiter.reply instanceof ChangeAnswer answer
        ? answer.reserve(bytes)
        : AnswerMemory.SMALL_BYTES;
  }

  private boolean isOwn(RequestId request) {
    return request.node() == self && request.incarnation() == incarnation;
  }

  /// The command was applied, and its result follows.
  public void executed(RequestId request) {
    var waiter = isOwn(request) ? waiters.get(request.sequence()) : null;
    if (waiter != null) {
      waiter.executed = true;
    }
  }

  public void applied(RequestId request, Outcome outcome) {
    if (outcome instanceof Outcome.Rejected(var code)
        && code == ErrorCode.LOCK_TIMEOUT
        && awaits(request)) {
      locked.add(request.sequence());
      Objects.requireNonNull(waiters.get(request.sequence())).term = LeaderForwarding.NOT_SENT;
      shard.transactions().hasten();
      return;
    }
    if (outcome instanceof Outcome.Rejected(var code)
        && code == ErrorCode.NOT_LEADER
        && awaits(request)) {
      refused(Objects.requireNonNull(waiters.get(request.sequence())), code);
      return;
    }
    var waiter = isOwn(request) ? remove(request.sequence()) : null;
    if (waiter == null) {
      return;
    }
    if (outcome instanceof Outcome.Done && waiter.reply.cancelled()) {
      // The result may lack the pairs that the caller has asked for.
      waiter.reply.failed(new ConcordException(ErrorCode.TIMEOUT));
      return;
    }
    if (clock.nanos() - waiter.startNanos >= SLOW_NANOS || waiter.reply.caller().isTraced()) {
      proposals.explain(waiter.reply.caller(), waiter.startNanos);
    }
    switch (outcome) {
      case Outcome.Done(var result) -> waiter.reply.done(result);
      case Outcome.Rejected(var code) -> waiter.reply.failed(new ConcordException(code));
      case Outcome.Unanswered _ ->
          waiter.reply.failed(new ConcordException(ErrorCode.ANSWER_LEFT_OUT));
    }
  }

  /// A command without a result was applied.
  ///
  /// @param refused the reason of a refusal, or null if the command took effect
  public void settled(RequestId request, @Nullable ErrorCode refused) {
    var waiter = isOwn(request) ? remove(request.sequence()) : null;
    if (waiter == null) {
      return;
    }
    if (refused == null) {
      waiter.settled.run();
    } else {
      waiter.reply.failed(new ConcordException(refused));
    }
  }

  @Override
  public void lead(KnownLeader now) {
    if (leadership.leader() != 0 && leadership.leader() != now.leader()) {
      leaderLostNanos = clock.nanos();
    }
    leadership = now;
    steps.lead(now);
    retry();
  }

  /// A snapshot has replaced the state, so the results of some commands are not reported.
  public void restored() {
    waiters.values().forEach(waiter -> waiter.skipped = true);
  }

  @Override
  public boolean isAwaited() {
    return size() > 0;
  }

  /// Fails commands at their deadline, and sends those again that no leader has accepted.
  @Override
  public void sweep() {
    long now = clock.nanos();
    long patience = config.requestTimeout().toNanos();
    var oldest = waiters.values().iterator();
    var late = new ArrayDeque<Waiter>();
    while (oldest.hasNext()) {
      var waiter = oldest.next();
      if (now - waiter.startNanos < patience) {
        break;
      }
      late.add(waiter);
    }
    late.forEach(waiter -> fail(waiter, timeout(waiter)));
    reclaimLost();
    retry();
  }

  /// Takes back the commands whose leader has not committed them in its term. A change of members
  /// is not repeated: the members may have changed in the meantime.
  private void reclaimLost() {
    long applied = shard.applied().last().term();
    var lost =
        waiters.values().stream()
            .filter(waiter ->
                waiter.term > 0 && waiter.term < applied && !waiter.skipped && !waiter.executed)
            .filter(waiter -> !EnvelopeCodec.aboutMembers(waiter.command))
            .toList();
    lost.forEach(waiter -> refused(waiter, ErrorCode.NOT_LEADER));
  }

  /// Fails all waiting and later commands, because this node stops.
  @Override
  public void stop() {
    closed = true;
    steps.end();
    for (var waiter : new ArrayDeque<>(waiters.values())) {
      fail(waiter, ErrorCode.STOPPED);
    }
  }

  private void retry() {
    for (int tries = unsent.size(); tries > 0 && leadership.leader() != 0; tries--) {
      var waiter = waiters.get(unsent.removeFirst());
      if (waiter != null) {
        send(waiter);
      }
    }
  }

  private ErrorCode timeout(Waiter waiter) {
    if (locked.contains(waiter.sequence)) {
      return ErrorCode.LOCK_TIMEOUT;
    }
    return leaderLostNanos - waiter.startNanos >= 0
        ? ErrorCode.TIMEOUT_LEADER_FAILED
        : ErrorCode.TIMEOUT;
  }

  private void fail(Waiter waiter, ErrorCode code) {
    var _ = remove(waiter.sequence);
    unsent.remove(waiter.sequence);
    waiter.reply.failed(new ConcordException(code));
  }

  private @Nullable Waiter remove(long number) {
    var waiter = waiters.remove(number);
    if (waiter != null) {
      bytes -= waiter.command.length();
      locked.remove(number);
    }
    return waiter;
  }
}

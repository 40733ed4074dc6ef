package io.concordkv.node.transaction;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.api.LeaderRules;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.transaction.ShardPolls.Findings;
import io.concordkv.node.transaction.ShardPolls.Inquiry;
import io.concordkv.txn.AttemptResult;
import io.concordkv.txn.CommitAttempt;
import io.concordkv.txn.InteractiveLock;
import io.concordkv.txn.LockAnswer;
import io.concordkv.txn.ReadBarrier;
import io.concordkv.txn.ShardTransactions;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionEntry;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionMessage;
import io.concordkv.txn.TransactionOutput;
import io.concordkv.txn.TransactionPart;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The transactions of a shard that this node leads, in one term. It performs the outputs of
/// [ShardTransactions].
final class LedShard {
  /// Maximum number of keys in the description of a transaction.
  private static final int MAX_KEYS = 10;

  private static final int MAX_LIMITS = 1000;

  private static final Duration POSTPONED = Duration.ofNanos(ShardTransactions.POSTPONED_NANOS);

  private final LocalShard shard;
  private final long term;
  private final Env env;
  private final Sender sender;
  private final ShardTransactions transactions;
  private final Supplier<ShardMap> map;
  private final DropFence fence;
  private final HeardPositions positions;
  private final RecordCopies copies;
  private final OrphanedCommits orphans;
  private final BooleanSupplier keepsResendsApart;

  /// The gateways of the attempts without a result.
  private final LinkedHashMap<TransactionId, Consumer<AttemptResult>> gateways =
      new LinkedHashMap<>();

  /// The time limits of attempts that are about to arrive.
  private final LinkedHashMap<Long, Long> limits = new LinkedHashMap<>();

  /// Whether a timer will propose the postponed outcomes.
  private boolean postponed;

  /// Whether outputs are being performed, so that a new one does not recurse.
  private boolean performing;

  /// Whether the term has ended here.
  private boolean ended;

  /// Sends a message to the leader of another shard.
  interface Sender {
    void send(LedShard from, long shard, TransactionMessage message);

    /// Sends a message about locks to the leader of a shard.
    void send(long shard, LockMessage message);

    /// Sends a message about locks of the shard `from` to a gateway.
    void sendToGateway(long from, long node, LockMessage message);
  }

  LedShard(
      LocalShard shard,
      long term,
      Env env,
      LeaderRules rules,
      Sender sender,
      Supplier<ShardMap> map,
      ShardPolls polls,
      BooleanSupplier keepsResendsApart) {
    this.keepsResendsApart = keepsResendsApart;
    this.shard = shard;
    this.term = term;
    this.env = env;
    this.sender = sender;
    transactions = new ShardTransactions(shard.id(), term, shard.state(), rules.deadlocks());
    transactions.allowRoundTrip(rules.maxRoundTrip().toNanos());
    transactions.orderBy(attempt -> PartPlan.placeOfLast(attempt.parts(), map.get()));
    this.map = map;
    fence = new DropFence(shard, term, map);
    long now = env.clock().nanos();
    positions = new HeardPositions(shard, map);
    copies = new RecordCopies(env, shard, positions, now, this::query);
    orphans = new OrphanedCommits(shard.state(), polls, copies, now, this::settle);
  }

  long id() {
    return shard.id();
  }

  /// Whether this node still leads the shard, without an interruption.
  boolean isCurrent() {
    var leadership = shard.steps().leadership();
    return !ended && leadership.here() && leadership.term() == term;
  }

  boolean isIdle() {
    return isPassive() || (transactions.isIdle() && copies.isIdle());
  }

  /// Whether the shard takes no part in transactions. Its intents may be of another cluster.
  boolean isPassive() {
    var role = shard.steps().journal().role();
    return role == ShardRole.SEALED || role == ShardRole.STANDBY;
  }

  /// The position of the journal, for messages to other shards.
  long position() {
    return shard.steps().journal().position();
  }

  /// The result of the attempt `number` is useless after `millis`. Called before the attempt.
  void limit(long number, long millis) {
    limits.put(number, millis);
    if (limits.size() > MAX_LIMITS) {
      // Its attempt was lost.
      var _ = limits.pollFirstEntry();
    }
  }

  /// @param number that of the attempt at its gateway
  void begin(long number, CommitAttempt attempt, Consumer<AttemptResult> gateway) {
    var limit = limits.remove(number);
    long now = env.clock().nanos();
    var stored = new StoredResults(shard.state(), attempt);
    var early = stored.early(term, now);
    if (early != null) {
      gateway.accept(stored.complete(early));
    } else if (transactions.accepts() && !env.fault("transaction/overloaded")) {
      var id =
          limit == null
              ? transactions.begin(attempt, now)
              : transactions.begin(attempt, limit, now);
      gateways.put(id, result -> gateway.accept(stored.complete(result)));
      perform();
    } else {
      // After an unknown attempt, only the log can exclude a commit.
      gateway.accept(
          attempt.resent()
              ? new AttemptResult.Interrupted()
              : new AttemptResult.Refused(ErrorCode.TOO_MANY_REQUESTS));
    }
  }

  /// @param position that of the journal of the shard `from`
  void receive(long from, long position, TransactionMessage message) {
    positions.heard(from, position);
    receive(message);
  }

  void receive(TransactionMessage message) {
    var accepted = fence.filter(message);
    if (accepted instanceof TransactionMessage.StatusReply(var id, var committed, _)
        && !committed) {
      copies.release(id);
    }
    if (accepted != null) {
      transactions.receive(accepted, env.clock().nanos());
      perform();
    }
  }

  private void query(TransactionId transaction) {
    sender.send(this, transaction.shard(), new TransactionMessage.StatusQuery(transaction, id()));
  }

  /// Ends the intent of a transaction whose coordinator was dropped.
  private void settle(TransactionId transaction, boolean committed) {
    env.reached(committed ? "txn/orphan-committed" : "txn/orphan-aborted");
    transactions.receive(
        new TransactionMessage.StatusReply(transaction, committed), env.clock().nanos());
  }

  /// The response to an inquiry; null while the shard lacks the fence.
  @Nullable Findings answer(Inquiry inquiry) {
    inquiry.committed().forEach(positions::relayed);
    inquiry.committed().forEach(id -> receive(new TransactionMessage.StatusReply(id, true)));
    transactions.proposePostponed();
    perform();
    if (!fence.isCurrent() || !fence.ensure(inquiry.mapVersion())) {
      return null;
    }
    var state = shard.state();
    var coordinators = new TreeSet<>(inquiry.coordinators());
    Predicate<TransactionId> asked = id -> coordinators.contains(id.shard());
    return new Findings(
        inquiry.number(),
        state.intents().stream().filter(asked).filter(this::writes).toList(),
        Stream.concat(state.records().stream(), state.copies().stream()).filter(asked).toList(),
        gateways.size() + owedCommits());
  }

  private boolean writes(TransactionId transaction) {
    var intent = shard.state().intent(transaction);
    return intent != null && !intent.part().success().isEmpty();
  }

  /// The number of committed transactions that other shards have still to apply. Shards that are
  /// being dropped do not count: a lost one would prevent the removal of this one for ever.
  long owedCommits() {
    var state = shard.state();
    return state.records().stream()
        .map(id -> transactions.unresolved(id, Objects.requireNonNull(state.participants(id))))
        .filter(unresolved -> !unresolved.stream().allMatch(map.get()::isClosing))
        .count();
  }

  void await(ReadBarrier barrier) {
    transactions.await(barrier, env.clock().nanos());
    perform();
  }

  /// Handles a message for the leader of the shard.
  void receive(LockMessage message) {
    long now = env.clock().nanos();
    switch (message) {
      case LockMessage.Request(var lock) -> {
        var part = lock.part();
        var refused = shard.state().refusal(user(part), part.content());
        if (refused == null) {
          transactions.lock(lock, now);
        } else {
          answer(lock, new LockAnswer.Refused(refused, ""));
        }
      }
      case LockMessage.Keep(var rank) -> transactions.keepLocks(rank, now);
      case LockMessage.Release(var rank) -> transactions.releaseLocks(rank, now);
      case LockMessage.Search(var probe, _) -> transactions.search(probe, now);
      case LockMessage.Abort(var rank, var reason) -> transactions.abortLock(rank, reason, now);
      case LockMessage.Answer _ -> {}
    }
    perform();
  }

  private void answer(InteractiveLock lock, LockAnswer answer) {
    sender.sendToGateway(shard.id(), lock.gateway(), new LockMessage.Answer(lock.number(), answer));
  }

  void dropped(TransactionId transaction, long participant) {
    transactions.dropped(transaction, participant);
  }

  /// The transactions that hold locks in the shard, at most `limit`.
  List<OpenTransaction> open(int keyspace, int limit) {
    var open = new ArrayList<OpenTransaction>();
    long now = env.clock().nanos();
    for (var id : shard.state().intents()) {
      var intent = shard.state().intent(id);
      if (intent != null && open.size() < limit) {
        long ageMillis = transactions.ageNanos(id, now) / 1_000_000;
        var keys = keys(intent.part()).limit(MAX_KEYS).toList();
        open.add(
            new OpenTransaction(
                id.toString(),
                intent.rank(),
                shard.id(),
                keyspace,
                keys,
                ageMillis,
                map.get().nameOfShard(id.shard())));
      }
    }
    for (var holder : transactions.lockHolders(limit - open.size(), now)) {
      var rank = holder.rank();
      var keys = holder.keys().stream().limit(MAX_KEYS).toList();
      open.add(
          new OpenTransaction(
              rank.name(), rank, shard.id(), keyspace, keys, holder.ageMillis(), ""));
    }
    return open;
  }

  /// The first keys of all locked spans.
  private static Stream<Bytes> keys(Operation.GuardedCommit part) {
    var written =
        part.success().stream()
            .flatMap(write ->
                switch (write) {
                  case Operation.Put put -> Stream.of(put.key());
                  case Operation.DeleteRange delete -> Stream.of(delete.span().key());
                  case Operation.Range _, Operation.GuardedCommit _ -> Stream.empty();
                });
    return Stream.concat(written, part.compares().stream().map(each -> each.span().key()))
        .distinct();
  }

  void time() {
    long now = env.clock().nanos();
    transactions.time(now);
    copies.time(now);
    if (fence.isCurrent()) {
      orphans.time(map.get(), now);
    }
    perform();
  }

  /// This node lost the leadership.
  void end() {
    if (!ended) {
      ended = true;
      transactions.end();
      perform();
    }
  }

  private void perform() {
    if (performing) {
      return;
    }
    performing = true;
    for (var outputs = transactions.outputs();
        !outputs.isEmpty();
        outputs = transactions.outputs()) {
      outputs.forEach(this::perform);
    }
    performing = false;
    if (transactions.hasPostponed() && !postponed) {
      postponed = true;
      var _ = env.loop().after(POSTPONED, this::proposePostponed);
    }
  }

  private void proposePostponed() {
    postponed = false;
    if (isCurrent()) {
      transactions.proposePostponed();
      perform();
    }
  }

  private void perform(TransactionOutput output) {
    mark(output);
    switch (output) {
      case TransactionOutput.Send(var to, var message) -> send(to, message);
      case TransactionOutput.Propose(var entry) -> propose(entry);
      case TransactionOutput.Answer(var id, var result) -> {
        var gateway = gateways.remove(id);
        if (gateway != null) {
          gateway.accept(result);
        }
      }
      case TransactionOutput.AnswerLock(var lock, var answer) -> answer(lock, answer);
      case TransactionOutput.SendProbe(var probe) ->
          sender.sendToGateway(shard.id(), probe.gateway(), new LockMessage.Search(probe, false));
      case TransactionOutput.AbortLock(var to, var rank, var reason) ->
          sender.send(to, new LockMessage.Abort(rank, reason));
    }
  }

  private void send(long to, TransactionMessage message) {
    var allowed = message instanceof TransactionMessage.Vote ? fence.filter(message) : message;
    if (allowed != null) {
      sender.send(this, to, allowed);
    }
  }

  /// Reports the points at which the simulator likes to stop a node.
  private void mark(TransactionOutput output) {
    switch (output) {
      case TransactionOutput.Send(_, TransactionMessage.Vote(_, _, StepResult.Done _)) ->
          env.reached("txn/prepared");
      case TransactionOutput.Send(_, TransactionMessage.Resolve(_, var committed, _)) ->
          env.reached(committed ? "txn/resolving" : "txn/aborting");
      case TransactionOutput.Propose(TransactionEntry.Decide _) -> env.reached("txn/deciding");
      case TransactionOutput.Answer(_, AttemptResult.Committed _) -> env.reached("txn/decided");
      case TransactionOutput.AnswerLock(_, LockAnswer.Granted _) -> env.reached("txn/locked");
      case TransactionOutput.AnswerLock(_, LockAnswer.Refused(var code, _))
          when code == ErrorCode.DEADLOCK ->
          env.reached("txn/deadlock");
      case TransactionOutput.Send _,
          TransactionOutput.Propose _,
          TransactionOutput.Answer _,
          TransactionOutput.AnswerLock _,
          TransactionOutput.SendProbe _,
          TransactionOutput.AbortLock _ -> {}
    }
  }

  private void propose(TransactionEntry entry) {
    var refused =
        entry instanceof TransactionEntry.Resolve(var id, var committed, _) && committed
            ? copies.propose(id)
            : null;
    if (refused == null) {
      long revision = entry instanceof TransactionEntry.Resolve resolve ? resolve.revision() : 0;
      refused =
          positions.propose(
              command(entry), revision, user(entry), result -> applied(entry, result));
    }
    if (refused != null) {
      applied(
          entry,
          refused == ErrorCode.REQUEST_TOO_LARGE
              ? new StepResult.Refused(refused)
              // Nothing was proposed, so the gateway may try again.
              : new StepResult.Moved());
    }
  }

  private void applied(TransactionEntry entry, StepResult result) {
    transactions.applied(entry, result, env.clock().nanos());
    perform();
  }

  private Command.TransactionStep command(TransactionEntry entry) {
    return switch (entry) {
      case TransactionEntry.Prepare(var id, var rank, var part) ->
          new Command.Prepare(id, rank, part.content());
      case TransactionEntry.Decide decide ->
          new Command.Decide(
              decide.transaction(),
              decide.participants(),
              decide.idempotencyKey(),
              decide.resent(),
              decide.abort(),
              decide.part().content(),
              decide.resent() && keepsResendsApart.getAsBoolean());
      case TransactionEntry.Resolve(var id, var committed, _) -> new Command.Resolve(id, committed);
      case TransactionEntry.Forget(var transactions, var keysUpTo) ->
          new Command.Forget(transactions, keysUpTo);
    };
  }

  private static Principal user(TransactionEntry entry) {
    return switch (entry) {
      case TransactionEntry.Prepare prepare -> user(prepare.part());
      case TransactionEntry.Decide decide -> user(decide.part());
      case TransactionEntry.Resolve _, TransactionEntry.Forget _ -> Principal.CLUSTER;
    };
  }

  private static Principal user(TransactionPart part) {
    return new Principal(part.user(), part.userRevision());
  }
}

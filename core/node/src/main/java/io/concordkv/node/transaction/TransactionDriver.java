package io.concordkv.node.transaction;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Timer;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.LeaderRules;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.members.FeatureLevels;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.transaction.ShardPolls.Findings;
import io.concordkv.node.transaction.ShardPolls.Inquiry;
import io.concordkv.node.transaction.TransactionFrames.Attempt;
import io.concordkv.node.transaction.TransactionFrames.AttemptLimit;
import io.concordkv.node.transaction.TransactionFrames.Barrier;
import io.concordkv.node.transaction.TransactionFrames.Envelope;
import io.concordkv.node.transaction.TransactionFrames.ForShard;
import io.concordkv.node.transaction.TransactionFrames.OfLocks;
import io.concordkv.node.transaction.TransactionFrames.Result;
import io.concordkv.node.transaction.TransactionFrames.Revisions;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import io.concordkv.txn.AttemptResult;
import io.concordkv.txn.LockAnswer;
import io.concordkv.txn.Priority;
import io.concordkv.txn.ReadBarrier;
import io.concordkv.txn.TransactionMessage;
import io.concordkv.txn.TransactionRank;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Connects transactions to the shards of a node and to the other nodes. On the loop, except for
/// the methods of [Transactions].
///
/// - [CommitGateway] has the commits of the clients of this node.
/// - [CommitAdmission] lets them wait while there are too many.
/// - [LockGateway] has their requests for locks.
/// - [LedShard] has the transactions of a shard that this node leads, as coordinator or
///   participant.
/// - A message for a shard goes to the node that leads it ([ShardRoutes]). A node that does not
///   lead it passes the message on, once. All messages may be lost.
public final class TransactionDriver implements Transactions, NodeComponent {
  /// The period of the timer while a transaction is open here.
  private static final Duration TICK = Duration.ofMillis(10);

  /// Maximum number of transactions in a list.
  private static final int MAX_LISTED = 1000;

  private final Env env;
  private final long self;
  private final Supplier<ShardMap> map;
  private final LongFunction<@Nullable LocalShard> shards;
  private final ShardRoutes routes;
  private final CommitGateway gateway;
  private final CommitAdmission admission;
  private final LockGateway locks;
  private final ShardPolls polls;
  private final BlockedKeys blocked;
  private final LeaderRules rules;
  private final FeatureLevels levels;

  /// The shards that this node leads and that have transactions.
  private final TreeMap<Long, LedShard> led = new TreeMap<>();

  /// The timer of the next tick, or null while no transaction is open.
  private @Nullable Timer timer;

  private boolean closed;

  /// @param self the id of this node
  /// @param map returns the latest known shard map
  /// @param shards returns the replica of a shard on this node
  /// @param rules for the shards that this node leads
  public TransactionDriver(
      Env env,
      long self,
      Supplier<ShardMap> map,
      LongFunction<@Nullable LocalShard> shards,
      Transport transport,
      LeaderRules rules,
      FeatureLevels levels) {
    this.levels = levels;
    this.rules = rules;
    long roundTripNanos = rules.maxRoundTrip().toNanos();
    this.env = env;
    this.self = self;
    this.map = map;
    this.shards = shards;
    routes =
        new ShardRoutes(env.loop(), self, map, shards, transport, roundTripNanos, this::receive);

    gateway =
        new CommitGateway(
            env.clock(), self, env.random("transactions"), map, routes, roundTripNanos);
    admission = new CommitAdmission(env.clock(), gateway::commit);
    var outcomes = new LocalOutcomes(env.loop(), shards);
    locks =
        new LockGateway(
            env.clock(), self, env.random("locks"), map, routes, outcomes, roundTripNanos);
    blocked = new BlockedKeys(env.clock().nanos());
    polls = new ShardPolls(env, env.random("polls").nextLong(), this::inquire);
  }

  @Override
  public void commit(CommitRequest request, Reply<CommitOutcome> reply) {
    env.loop()
        .post(() -> {
          // An earlier request may have committed.
          Consumer<ConcordException> failed =
              why -> reply.failed(request.resent() ? new ConcordException(ErrorCode.TIMEOUT) : why);
          levels.await(request.feature(), () -> admit(request, reply), failed);
        });
  }

  private void admit(CommitRequest request, Reply<CommitOutcome> reply) {
    admission.enter(request, RequestStep.of(reply, outcome -> committed(outcome, reply)));
    startTimer();
  }

  private void committed(CommitOutcome outcome, Reply<CommitOutcome> reply) {
    if (outcome instanceof CommitOutcome.Committed committed) {
      locks.release(committed.rank());
    }
    reply.done(outcome);
  }

  @Override
  public void lock(LockKeysRequest request, Reply<TransactionRank> reply) {
    env.loop()
        .post(() -> {
          locks.lock(request, reply);
          startTimer();
        });
  }

  @Override
  public void release(TransactionRank rank) {
    env.loop().post(() -> locks.release(rank));
  }

  @Override
  public void list(Reply<List<OpenTransaction>> reply) {
    env.loop().post(() -> reply.done(open()));
  }

  @Override
  public void observeBlocked(Consumer<String> observer) {
    env.loop().post(() -> blocked.observe(observer));
  }

  private List<OpenTransaction> open() {
    var open = new ArrayList<OpenTransaction>();
    for (long id : List.copyOf(led.keySet())) {
      var leader = lead(id);
      var shard = map.get().shard(id);
      if (leader != null && shard != null) {
        open.addAll(leader.open(shard.keyspace(), MAX_LISTED - open.size()));
      }
    }
    return open;
  }

  /// Begins the check whether a keyspace can be deleted. It is closing in `closed`.
  public DropCheck checkDrop(ShardMap closed, KeyspaceDescriptor keyspace) {
    return new DropCheck(polls, map, closed, keyspace);
  }

  private void inquire(long shard, Inquiry inquiry) {
    if (!closed) {
      routes.candidates(shard).forEach(node -> routes.sendToNode(node, shard, inquiry));
    }
  }

  /// Tells the leader of `shard` that a read waits on this node, as `ReadBarriers.request`
  /// describes.
  public void requestBarrier(long shard, long read, long startMillis, List<Span> spans) {
    var local = shards.apply(shard);
    if (local != null && !closed) {
      var rank = new TransactionRank(Priority.HIGH, startMillis, self, read);
      var barrier = new ReadBarrier(rank, local.state().appliedIndex(), spans);
      var _ = routes.sendToLeader(shard, new Barrier(barrier));
    }
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.copyOf(EnumSet.range(FrameKind.PREPARE, FrameKind.FINDINGS));
  }

  @Override
  public void receive(long from, Frame frame) {
    if (!closed) {
      receive(frame.group(), TransactionFrames.decode(frame));
    }
  }

  private void receive(long shard, Envelope envelope) {
    if (closed) {
      return;
    }
    if (envelope.content() instanceof Revisions(var number, var revisions)) {
      gateway.locked(number, revisions);
      return;
    }
    if (envelope.content() instanceof Result(var number, var result)) {
      routes.learn(shard, envelope.sender());
      gateway.ended(number, result);
      return;
    }
    if (envelope.content() instanceof Findings findings) {
      polls.found(shard, findings);
      return;
    }
    if (envelope.content() instanceof OfLocks(var message)
        && receiveAsGateway(shard, envelope.sender(), message)) {
      return;
    }
    var leader = lead(shard);
    if (leader == null) {
      routes.forward(shard, envelope);
      return;
    }
    switch (envelope.content()) {
      case ForShard(var message, var position) -> {
        routes.learn(source(message), envelope.sender());
        leader.receive(source(message), position, message);
      }
      case AttemptLimit(var number, var millis) -> leader.limit(number, millis);
      case Attempt(var number, var attempt) ->
          leader.begin(number, attempt, result -> answer(envelope.sender(), shard, number, result));
      case Barrier(var barrier) -> leader.await(barrier);
      case OfLocks(var message) -> leader.receive(message);
      case Inquiry inquiry -> {
        var findings = leader.answer(inquiry);
        if (findings != null) {
          routes.sendToNode(envelope.sender(), shard, findings);
        }
      }
      case Result _, Revisions _, Findings _ -> {}
    }
    startTimer();
  }

  private void answer(long gateway, long shard, long number, AttemptResult result) {
    if (result instanceof AttemptResult.Committed(var revisions) && !revisions.isEmpty()) {
      routes.sendToNode(gateway, shard, new Revisions(number, revisions));
    }
    routes.sendToNode(gateway, shard, new Result(number, result));
  }

  /// Handles a message about locks if it is for the gateway of a client.
  private boolean receiveAsGateway(long shard, long sender, LockMessage message) {
    if (message instanceof LockMessage.Answer(var number, var answer)) {
      if (!(answer instanceof LockAnswer.Moved)) {
        routes.learn(shard, sender);
      }
      locks.answered(number, answer);
      return true;
    }
    if (message instanceof LockMessage.Search(var probe, var located) && !located) {
      long place = locks.waitsIn(probe.target());
      if (place != 0) {
        var _ = routes.sendToLeader(place, new OfLocks(new LockMessage.Search(probe, true)));
      }
      return true;
    }
    return false;
  }

  /// The shard whose leader sent the message.
  private static long source(TransactionMessage message) {
    return switch (message) {
      case TransactionMessage.Prepare _,
          TransactionMessage.Resolve _,
          TransactionMessage.StatusReply _ ->
          message.transaction().shard();
      case TransactionMessage.Vote(_, var shard, _) -> shard;
      case TransactionMessage.Resolved(_, var shard) -> shard;
      case TransactionMessage.StatusQuery(_, var shard) -> shard;
    };
  }

  /// The transactions of a shard; null if this node does not lead it, or if it is passive.
  private @Nullable LedShard lead(long shard) {
    var known = led.get(shard);
    if (known != null) {
      if (known.isCurrent()) {
        return known.isPassive() ? null : known;
      }
      led.remove(shard);
      known.end();
    }
    var local = shards.apply(shard);
    if (local == null || !local.steps().leadership().here()) {
      return null;
    }
    long term = local.steps().leadership().term();
    var started =
        new LedShard(
            local,
            term,
            env,
            rules,
            routes,
            map,
            polls,
            () -> levels.isFinalized(ClusterFeature.RESENT_OUTCOMES));
    led.put(shard, started);
    return started.isPassive() ? null : started;
  }

  /// The replica of a shard has stopped here. Its transactions end as after a loss of the
  /// leadership.
  public void stopped(long shard) {
    var leader = led.remove(shard);
    if (leader != null && !closed) {
      leader.end();
    }
  }

  /// Finds the transactions that earlier leaders of the shard left behind. Call it several times a
  /// second for each shard with a replica here.
  public void sweep(LocalShard shard) {
    shard.state().sampleOutcomes(env.clock().nanos());
    if (led.containsKey(shard.id()) || (shard.steps().leadership().here() && isUsed(shard))) {
      var leader = lead(shard.id());
      if (leader != null) {
        leader.time();
        startTimer();
      }
    }
  }

  /// The number of transactions that the shard has committed and others have still to apply. The
  /// leader of a closing keyspace leaves out the shards that are being dropped, too.
  public long owedCommits(LocalShard shard) {
    var leader = map.get().isClosing(shard.id()) ? led.get(shard.id()) : null;
    return leader == null ? shard.state().records().size() : leader.owedCommits();
  }

  private static boolean isUsed(LocalShard shard) {
    var state = shard.state();
    return !state.intents().isEmpty()
        || !state.records().isEmpty()
        || state.hasOutcomes()
        || !state.copies().isEmpty();
  }

  private void startTimer() {
    if (timer == null && !closed && !isIdle()) {
      timer = env.loop().after(TICK, this::tick);
    }
  }

  private boolean isIdle() {
    return gateway.isIdle()
        && admission.isIdle()
        && locks.isIdle()
        && led.values().stream().allMatch(LedShard::isIdle);
  }

  private void tick() {
    timer = null;
    if (closed) {
      return;
    }
    gateway.time();
    admission.time();
    locks.time();
    for (long shard : List.copyOf(led.keySet())) {
      var leader = lead(shard);
      if (leader != null && !leader.isIdle()) {
        leader.time();
      }
    }
    if (blocked.isDue(env.clock().nanos())) {
      blocked.report(open(), map.get(), env.clock().nanos());
    }
    startTimer();
  }

  /// Ends all requests, because this node stops.
  @Override
  public void stop() {
    closed = true;
    if (timer != null) {
      timer.cancel();
    }
    admission.close();
    gateway.close();
    locks.close();
  }
}

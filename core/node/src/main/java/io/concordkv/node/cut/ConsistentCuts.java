package io.concordkv.node.cut;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.sharded.LocalReplica;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Finds one revision of each shard of a keyspace, such that all were current at one moment during
/// the call. It writes no log entry. Internal.
///
/// The called node ([CutRequests]) asks the coordinator, which is the leader of the keyspace's
/// first shard ([CutCoordinator]). The coordinator sends four steps to all shard leaders
/// ([ShardPause]), each after all have reported the previous one:
///
/// | step | the leader | reports when |
/// |---|---|---|
/// | `PROBE` | changes nothing | it has a quorum, and its current intents have ended |
/// | `DRAIN` | rejects new intents, so transactions retry | it has no pending write |
/// | `HOLD` | keeps its commit index, but replicates | it has applied all committed entries |
/// | `CONFIRM` | reads its revision linearizably, and resumes | the read finds no pending write |
///
/// The cut is valid if each shard has reported the same revision for `HOLD` and `CONFIRM`. Consider
/// a moment between these steps. Revisions only grow, so each shard had exactly that revision. A
/// transaction that was decided by then had prepared all its writes, and `CONFIRM` would have seen
/// an unresolved one as an intent or as a new revision.
///
/// So correctness does not depend on the pauses, which only make success likely. They may expire,
/// or end with a leader. `PROBE` keeps an unavailable shard from pausing the others.
public final class ConsistentCuts implements NodeComponent {
  /// A coordinator reports the result of its first attempt within this time.
  private static final Duration SILENCE = Duration.ofSeconds(3);

  private final Env env;
  private final Supplier<ShardMap> map;
  private final LongFunction<@Nullable LocalReplica> replicas;
  private final Duration roundTrip;
  private final CutLinks links;
  private final CutRequests requests;

  /// By keyspace, while an attempt or the rest after it lasts.
  private final TreeMap<Integer, CutCoordinator> coordinators = new TreeMap<>();

  /// By shard.
  private final TreeMap<Long, ShardPause> pauses = new TreeMap<>();

  /// It starts randomly, so that messages for another process match nothing here.
  private long lastNumber;

  private boolean closed;

  /// @param peers returns the other members
  /// @param roundTrip the longest round trip between members
  public ConsistentCuts(
      Env env,
      long self,
      Transport transport,
      Supplier<List<Long>> peers,
      Supplier<ShardMap> map,
      LongFunction<@Nullable LocalReplica> replicas,
      Duration roundTrip) {
    this.env = env;
    this.map = map;
    this.replicas = replicas;
    this.roundTrip = roundTrip;
    lastNumber = env.random("cuts").nextLong();
    links = new CutLinks(env.loop(), self, transport, peers, message -> receive(self, message));
    requests =
        new CutRequests(
            env,
            links,
            () -> ++lastNumber,
            (keyspace, waited) ->
                suspect(keyspace, waited, node -> node == self || transport.connected(node)));
  }

  /// The shard that keeps a cut from starting if no coordinator has named one. Returns 0 if it is
  /// unknown.
  private long suspect(int keyspace, Duration waited, LongPredicate reached) {
    var shards = map.get().shardsOf(keyspace);
    boolean silent = !shards.isEmpty() && waited.compareTo(SILENCE) >= 0;
    return shards.stream()
        .filter(shard -> shard.lacksMajority(reached))
        .mapToLong(ShardDescriptor::id)
        .findFirst()
        .orElse(silent ? shards.getFirst().id() : 0);
  }

  /// Finds a cut of a keyspace, or fails with `SNAPSHOT_UNAVAILABLE` after `timeout`. It checks no
  /// permission. Any thread may call it; the reply runs on the loop.
  public void take(int keyspace, Duration timeout, Reply<List<CutPosition>> reply) {
    env.loop()
        .post(() -> {
          var cluster = replicas.apply(ShardMap.DEFAULT_SHARD);
          var standby = cluster == null ? null : cluster.context().state().clusterRefusal();
          if (closed) {
            reply.failed(new ConcordException(ErrorCode.STOPPED));
          } else if (standby != null) {
            reply.failed(standby);
          } else {
            requests.add(keyspace, timeout, reply);
          }
        });
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.CUT);
  }

  @Override
  public void receive(long from, Frame frame) {
    var message = CutMessage.decode(frame);
    if (message != null) {
      receive(from, message);
    }
  }

  private void receive(long from, CutMessage message) {
    if (closed) {
      return;
    }
    switch (message) {
      case CutMessage.Request request -> coordinate(from, request);
      case CutMessage.Result result -> requests.receive(result);
      case CutMessage.Order order -> order.shards().forEach(shard -> follow(from, shard, order));
      case CutMessage.Report report ->
          coordinators.values().forEach(each -> each.receive(from, report));
    }
  }

  private void coordinate(long gateway, CutMessage.Request request) {
    int keyspace = request.keyspace();
    var shards = map.get().shardsOf(keyspace);
    if (!shards.isEmpty() && led(shards.getFirst().id()) != null) {
      coordinators
          .computeIfAbsent(
              keyspace,
              _ ->
                  new CutCoordinator(
                      env,
                      links,
                      keyspace,
                      map,
                      roundTrip,
                      () -> ++lastNumber,
                      () -> coordinators.remove(keyspace)))
          .add(gateway, request.number());
    }
  }

  private void follow(long coordinator, long shard, CutMessage.Order order) {
    var pause = pauses.get(shard);
    if (pause != null && pause.attempt() == order.attempt()) {
      pause.follow(order);
    } else if (order.step() == CutMessage.Step.PROBE) {
      var context = led(shard);
      if (context != null) {
        if (pause != null) {
          pause.end();
        }
        var next =
            new ShardPause(
                env.loop(),
                context,
                order.attempt(),
                report -> links.send(coordinator, report),
                () -> pauses.remove(shard));
        pauses.put(shard, next);
        next.follow(order);
      }
    } else if (order.step() != CutMessage.Step.CANCEL) {
      links.send(coordinator, new CutMessage.Report(order.attempt(), order.step(), shard, 0));
    }
  }

  private @Nullable ShardContext led(long shard) {
    var replica = replicas.apply(shard);
    return replica != null && replica.context().writes().steps().leadership().here()
        ? replica.context()
        : null;
  }

  /// Fails all requests, because this node stops. On the loop.
  @Override
  public void stop() {
    closed = true;
    requests.close();
    coordinators.values().forEach(CutCoordinator::close);
    List.copyOf(pauses.values()).forEach(ShardPause::end);
  }
}

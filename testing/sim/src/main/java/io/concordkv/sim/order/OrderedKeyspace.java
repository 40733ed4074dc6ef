package io.concordkv.sim.order;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The way of simulated clients to the ordered keyspace.
final class OrderedKeyspace {
  /// The keys that the clients share.
  static final Span SHARED = Span.prefix(Bytes.of("k/"));

  private static final Duration PATIENCE = Duration.ofSeconds(2);

  final SplittableRandom chance;
  final ShardRouter router;
  final OrderHistory history = new OrderHistory();
  private final Simulation simulation;
  private final SimCluster cluster;

  OrderedKeyspace(Simulation simulation, SimCluster cluster, ShardRouter router) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.router = router;
    chance = simulation.random("order/clients");
  }

  <T> T any(List<T> all) {
    return all.get(chance.nextInt(all.size()));
  }

  void later(int mostMillis, Runnable task) {
    simulation.world().after(Duration.ofMillis(1 + chance.nextInt(mostMillis)), task);
  }

  private Stream<Node> nodes() {
    return cluster.serving().stream().map(SimNode::up).filter(Objects::nonNull);
  }

  @Nullable Node someNode() {
    var up = nodes().toList();
    return up.isEmpty() ? null : any(up);
  }

  /// Any running replica of a shard, or null if there is none.
  @Nullable HostedShard replica(long shard) {
    var all = nodes().map(node -> node.hosted(shard)).filter(Objects::nonNull).toList();
    return all.isEmpty() ? null : any(all);
  }

  long shardOf(Bytes key) {
    return router.shard(key).id();
  }

  Predicate<Bytes> keysOf(long shard) {
    return key -> shardOf(key) == shard;
  }

  /// A reply that runs one of its arguments once. Without a response in time, `failed` runs.
  ///
  /// Requests name only revisions of earlier responses, and each is valid in every shard.
  <T> Reply<T> once(Consumer<T> done, Runnable failed) {
    var open = new AtomicBoolean(true);
    Runnable fail =
        () -> {
          if (open.getAndSet(false)) {
            later(50, failed);
          }
        };
    simulation.world().after(PATIENCE, fail);
    return Reply.ofCluster(
        answer -> {
          if (open.getAndSet(false)) {
            done.accept(answer);
          }
        },
        error -> {
          Violation.unless(
              error.code() != ErrorCode.FUTURE_REVISION,
              OrderHistory.STATE,
              "a shard takes the revision of an earlier response for a future one");
          fail.run();
        });
  }
}

package io.concordkv.sim.split;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// The way of simulated clients to the keyspace whose shards are split. Some calls use an old shard
/// map, as real clients do.
final class GrowingKeyspace {
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  final Simulation simulation;
  final SimCluster cluster;
  final SplittableRandom chance;
  private final List<ShardRouter> routers = new ArrayList<>();
  boolean stopped;

  GrowingKeyspace(Simulation simulation, SimCluster cluster) {
    this.simulation = simulation;
    this.cluster = cluster;
    chance = simulation.random("splits");
  }

  <T> T any(List<T> all) {
    return all.get(chance.nextInt(all.size()));
  }

  @Nullable Node someNode() {
    var up = cluster.serving();
    return up.isEmpty() ? null : any(up).up();
  }

  static ShardMap map(Node node) {
    return node.defaultShard().stateMachine().shardMap();
  }

  /// The router of the keyspace at `node`, or null if the node does not know the keyspace.
  static @Nullable ShardRouter router(Node node) {
    var keyspace = map(node).keyspace(SplitWorkload.KEYSPACE);
    return keyspace == null ? null : new ShardRouter(keyspace, map(node).shardsOf(keyspace.id()));
  }

  void later(int mostMillis, Runnable task) {
    simulation.world().after(Duration.ofMillis(1 + chance.nextInt(mostMillis)), task);
  }

  /// A replica of the chosen shard at some node, or null if that node has none.
  @Nullable HostedShard replica(Function<ShardRouter, ShardDescriptor> choice) {
    var node = someNode();
    var router = node == null ? null : router(node);
    if (node == null || router == null) {
      return null;
    }
    if (!routers.contains(router)) {
      routers.add(router);
    }
    return node.hosted(choice.apply(chance.nextInt(4) == 0 ? any(routers) : router).id());
  }

  /// Sends a request once. Without a response in time, `failed` runs.
  <T> void call(
      Function<ShardRouter, ShardDescriptor> choice,
      BiConsumer<HostedShard, Reply<Answer<T>>> request,
      Consumer<T> done,
      Runnable failed) {
    var shard = replica(choice);
    if (shard == null) {
      later(50, failed);
    } else {
      request.accept(shard, once(answer -> done.accept(answer.value()), failed));
    }
  }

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
        _ -> fail.run());
  }

  void write(Bytes key, Mutation change, Consumer<Result> done, Runnable failed) {
    call(router -> router.shard(key), (shard, reply) -> shard.write(change, reply), done, failed);
  }

  /// Reads the version of a key linearizably, until there is a response. A missing key has the
  /// version 0.
  void version(Bytes key, LongConsumer done) {
    this.<Result.Ranged>call(
        router -> router.shard(key),
        (shard, reply) -> shard.range(RangeQuery.of(Span.of(key)), false, reply),
        found -> done.accept(found.pairs().isEmpty() ? 0 : found.pairs().getFirst().version()),
        () -> version(key, done));
  }

  /// A put of a key that has `version`. It takes effect once, however often it is sent.
  static Mutation putOnce(Bytes key, long version) {
    var unchanged =
        new Compare(
            Span.of(key), Compare.Target.VERSION, Compare.Result.EQUAL, version, Bytes.EMPTY);
    return new Operation.GuardedCommit(List.of(unchanged), List.of(put(key, 0)), List.of());
  }

  static Operation.Put put(Bytes key, long lease) {
    return new Operation.Put(key, key, lease, false, false, false);
  }
}

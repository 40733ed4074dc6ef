package io.concordkv.sim.transaction;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.transaction.CheckedCommit;
import io.concordkv.node.transaction.ExpiringCommit;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.testkit.Simulation;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Serves a [CheckedCommit] and an [ExpiringCommit] in place of the server. It calls any replica.
record SimCommitHost(Simulation simulation, SimCluster cluster, Node node, SplittableRandom chance)
    implements ExpiringCommit.Host {
  @Override
  public ShardMap map() {
    return node.defaultShard().stateMachine().shardMap();
  }

  @Override
  public long nanos() {
    return simulation.nanos();
  }

  @Override
  public Bytes newKey() {
    return new ByteWriter(16).u64(chance.nextLong()).u64(chance.nextLong()).finish();
  }

  @Override
  public void read(
      CheckedCommit.StoredKey key, Consumer<@Nullable Bytes> found, Consumer<String> failed) {
    var replica = replica(key.shard());
    if (replica == null) {
      failed.accept("no replica runs");
      return;
    }
    replica.range(
        RangeQuery.of(Span.of(key.key())).at(key.revision()),
        false,
        Reply.from(
            answer -> {
              var pairs = answer.value().pairs();
              found.accept(pairs.isEmpty() ? null : pairs.getFirst().value());
            },
            error -> failed.accept(error.code().name())));
  }

  @Override
  public void exists(ExpiringCommit.AddedKey key, Consumer<Boolean> found) {
    read(
        new CheckedCommit.StoredKey(key.keyspace(), shard(key), key.key(), 0),
        value -> found.accept(value != null),
        _ -> found.accept(false));
  }

  @Override
  public void grant(
      ExpiringCommit.AddedKey key,
      long ttlSeconds,
      LongConsumer granted,
      Consumer<ConcordException> failed) {
    var replica = replica(shard(key));
    long id = chance.nextLong(1, Long.MAX_VALUE);
    if (replica == null) {
      failed.accept(new ConcordException(ErrorCode.UNHEALTHY));
    } else {
      replica.grantLease(id, ttlSeconds, Reply.from(_ -> granted.accept(id), failed));
    }
  }

  @Override
  public void revoke(ExpiringCommit.AddedKey key, long lease, Runnable ended) {
    var replica = replica(shard(key));
    if (replica == null) {
      ended.run();
    } else {
      replica.write(
          new Mutation.RevokeLease(lease), Reply.from(_ -> ended.run(), _ -> ended.run()));
    }
  }

  /// Returns 0 for an unknown keyspace.
  private long shard(ExpiringCommit.AddedKey key) {
    var shards = map().shardsOf(key.keyspace());
    return shards.isEmpty() ? 0 : shards.getFirst().id();
  }

  private @Nullable HostedShard replica(long shard) {
    var replicas =
        cluster.serving().stream()
            .map(each -> Objects.requireNonNull(each.up()).hosted(shard))
            .filter(Objects::nonNull)
            .toList();
    return replicas.isEmpty() ? null : replicas.get(chance.nextInt(replicas.size()));
  }
}

package io.concordkv.sim.split;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardedLeaseIds;
import io.concordkv.sim.violation.Violation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// A lease with keys in several shards. Its client renews it for a while, and then revokes or
/// abandons it.
final class SpreadLease {
  static final Bytes PREFIX = Bytes.of("leased/");

  private static final long SECONDS = 3;
  private static final int KEYS = 4;

  private final GrowingKeyspace keyspace;
  private final long id;
  private final List<Bytes> keys = new ArrayList<>();
  private int rounds;

  /// The time until which the lease must exist, even with the fastest clock.
  private long promisedNanos;

  SpreadLease(GrowingKeyspace keyspace) {
    this.keyspace = keyspace;
    id = ShardedLeaseIds.of(keyspace.chance.nextLong());
    rounds = keyspace.chance.nextInt(2, 40);
  }

  void start() {
    this.<Result>atHome(
        (shard, reply) -> shard.grantLease(id, SECONDS, reply), _ -> next(), () -> {});
  }

  private <T> void atHome(
      BiConsumer<HostedShard, Reply<Answer<T>>> request, Consumer<T> done, Runnable failed) {
    keyspace.call(router -> router.home(id), request, done, failed);
  }

  private void next() {
    if (rounds-- == 0) {
      end();
      return;
    }
    if (keys.size() < KEYS) {
      var key = PREFIX.plus(Bytes.of(id + "/" + rounds));
      keyspace.write(key, GrowingKeyspace.put(key, id), _ -> keys.add(key), () -> {});
    }
    if (keys.isEmpty()) {
      renew(false);
    } else {
      keyspace.version(keyspace.any(keys), version -> renew(version == 0));
    }
  }

  /// @param lost whether a key of the lease is gone
  private void renew(boolean lost) {
    long sentNanos = keyspace.simulation.nanos();
    this.<Long>atHome(
        (shard, reply) -> shard.keepAlive(id, reply),
        seconds -> {
          Violation.unless(
              seconds > 0 ? !lost : keyspace.simulation.nanos() >= promisedNanos,
              SplitWorkload.LEASE_HOLDS,
              () -> "lease %x or one of its keys has ended early".formatted(id));
          if (seconds > 0) {
            promisedNanos = sentNanos + Duration.ofSeconds(seconds).toNanos() / 2;
            keyspace.later(600, this::next);
          }
        },
        this::next);
  }

  private void end() {
    if (keyspace.chance.nextBoolean()) {
      var attached = List.copyOf(keys);
      this.<Result>atHome(
          (shard, reply) -> shard.write(new Mutation.RevokeLease(id), reply),
          _ -> attached.forEach(this::expectGone),
          () -> {});
    }
  }

  private void expectGone(Bytes key) {
    keyspace.version(
        key,
        version ->
            Violation.unless(
                version == 0,
                SplitWorkload.LEASE_ENDS,
                () -> key + " outlives the revocation of its lease"));
  }
}

package io.concordkv.node.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.lease.Lessor;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// The remaining times of leases according to the log. A new leader shortens its timers to them. A
/// lease without one has its full time.
public final class LeaseTimes implements ReplicatedTable<Command.CheckpointLeases>, ApplyObserver {
  public static final KeyRange ROWS = ShardKeys.ALL_LEASE_TIMES;

  private final TreeMap<Long, Long> secondsByLease = new TreeMap<>();
  private final LongPredicate exists;

  /// @param exists whether a lease exists; others have ended before their checkpoint
  LeaseTimes(LongPredicate exists) {
    this.exists = exists;
  }

  @Override
  public Class<Command.CheckpointLeases> commands() {
    return Command.CheckpointLeases.class;
  }

  @Override
  public ClusterFeature feature() {
    return secondsByLease.isEmpty() ? ClusterFeature.BASE : ClusterFeature.LEASE_TIMES;
  }

  @Override
  public void reset(WriteBatch batch) {
    batch.deleteRange(ShardKeys.ALL_LEASE_TIMES);
    secondsByLease.clear();
  }

  @Override
  public void load(Engine engine) {
    secondsByLease.clear();
    try (var cursor = engine.scan(ShardKeys.ALL_LEASE_TIMES, Order.ASCENDING)) {
      while (cursor.next()) {
        secondsByLease.put(
            ShardKeys.leaseOfTime(cursor.key()), new ByteReader(cursor.value()).varint());
      }
    }
  }

  @Override
  public @Nullable ErrorCode apply(
      Command.CheckpointLeases command, Principal by, long index, WriteBatch batch) {
    for (var each : command.leases()) {
      if (each.seconds() == 0 || !exists.test(each.lease())) {
        remove(each.lease(), batch);
      } else {
        put(each.lease(), each.seconds(), batch);
      }
    }
    return null;
  }

  void put(long lease, long seconds, WriteBatch batch) {
    secondsByLease.put(lease, seconds);
    batch.put(ShardKeys.leaseTime(lease), new ByteWriter().varint(seconds).finish());
  }

  /// Adds a row of the shard that this one is a half of.
  void inherit(Bytes key, Bytes value, WriteBatch batch) {
    put(ShardKeys.leaseOfTime(key), new ByteReader(value).varint(), batch);
  }

  /// Removes the times of leases that `changes` ended. Their ids may be granted again.
  @Override
  public void addRows(List<Mutation> changes, List<Outcome> outcomes, WriteBatch batch) {
    if (secondsByLease.isEmpty()) {
      return;
    }
    for (int i = 0; i < changes.size(); i++) {
      if (changes.get(i) instanceof Mutation.RevokeLease(var lease)
          && !(outcomes.get(i) instanceof Outcome.Rejected)) {
        remove(lease, batch);
      }
    }
  }

  private void remove(long lease, WriteBatch batch) {
    if (secondsByLease.remove(lease) != null) {
      batch.delete(ShardKeys.leaseTime(lease));
    }
  }

  /// The remaining seconds by lease.
  public SortedMap<Long, Long> all() {
    return Collections.unmodifiableSortedMap(secondsByLease);
  }

  /// Updates the timers of the leader after an applied change.
  public static void track(Lessor lessor, Mutation mutation, Outcome outcome) {
    if (!(outcome instanceof Outcome.Done(var result)) || !lessor.primary()) {
      return;
    }
    if (result instanceof Result.Granted(_, var id, var ttlSeconds)) {
      lessor.granted(new StoredLease(id, ttlSeconds));
    } else if (mutation instanceof Mutation.RevokeLease(var id)) {
      lessor.revoked(id);
    }
  }
}

package io.concordkv.node.shard;

import io.concordkv.base.ByteReader;
import io.concordkv.base.ByteWriter;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.lease.Lessor;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.node.command.Command;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/// The remaining times of leases according to the log. A new leader shortens its timers to them. A
/// lease without one has its full time.
public final class LeaseTimes {
  private final TreeMap<Long, Long> secondsByLease = new TreeMap<>();

  LeaseTimes() {}

  /// Replaces the content with that of `engine`.
  void load(Engine engine) {
    secondsByLease.clear();
    try (var cursor = engine.scan(ShardKeys.ALL_LEASE_TIMES, Order.ASCENDING)) {
      while (cursor.next()) {
        secondsByLease.put(
            ShardKeys.leaseOfTime(cursor.key()), new ByteReader(cursor.value()).varint());
      }
    }
  }

  /// @param exists whether a lease exists; others have ended before the checkpoint
  void apply(Command.CheckpointLeases command, LongPredicate exists, WriteBatch batch) {
    for (var each : command.leases()) {
      if (each.seconds() == 0 || !exists.test(each.lease())) {
        remove(each.lease(), batch);
      } else {
        secondsByLease.put(each.lease(), each.seconds());
        put(each.lease(), each.seconds(), batch);
      }
    }
  }

  static void put(long lease, long seconds, WriteBatch batch) {
    batch.put(ShardKeys.leaseTime(lease), new ByteWriter().varint(seconds).finish());
  }

  /// Removes the times of leases that `changes` ended. Their ids may be granted again.
  void follow(List<Mutation> changes, List<Outcome> outcomes, WriteBatch batch) {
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
  static void track(Lessor lessor, Mutation mutation, Outcome outcome) {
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

package io.concordkv.node.shard;

import io.concordkv.base.env.Env;
import io.concordkv.base.metrics.Measure;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.store.PurgeRows;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reports applied changes for the metrics. No state depends on the times that it reads.
final class ApplyMeasures {
  private final Env env;

  /// The start of the current batch.
  private long batchNanos;

  /// The time of the last compaction; the start of the shard if it began earlier.
  private long compactionNanos;

  ApplyMeasures(Env env) {
    this.env = env;
    compactionNanos = env.clock().nanos();
  }

  /// The state of a snapshot begins to load, or is loaded.
  void loading(boolean begins) {
    env.measure(Measure.SNAPSHOT_LOADING, begins ? 1 : -1);
  }

  /// A batch begins.
  void begin() {
    batchNanos = env.clock().nanos();
  }

  /// The batch is applied. Each change has an equal part of its time.
  ///
  /// @param purged null unless it was a step of a compaction
  void applied(List<Mutation> changes, List<Outcome> outcomes, @Nullable PurgeRows purged) {
    long now = env.clock().nanos();
    env.measure(Measure.ENGINE_WRITE, 1);
    if (purged != null) {
      purged(purged, now);
    }
    for (int i = 0; i < changes.size(); i++) {
      var change = changes.get(i);
      var result = outcomes.get(i) instanceof Outcome.Done(var done) ? done : null;
      var measure = result == null ? Measure.REJECTED : Measure.APPLIED;
      env.measure(measure, kind(change), (now - batchNanos) / changes.size());
      if (change instanceof Operation operation && result != null) {
        count(operation, result);
      } else if (result instanceof Result.Granted granted) {
        env.measure(Measure.LEASE_GRANTED, granted.ttlSeconds());
      } else if (result instanceof Result.Revoked) {
        env.measure(Measure.LEASE_REVOKED, 1);
      } else if (result instanceof Result.Compacted) {
        compactionNanos = now;
      }
    }
  }

  /// The name of the operation in the metrics of etcd.
  private static String kind(Mutation change) {
    return switch (change) {
      case Operation.Put _ -> "Put";
      case Operation.DeleteRange _ -> "DeleteRange";
      case Operation.GuardedCommit _ -> "Txn";
      case Mutation.Compact _ -> "Compaction";
      case Mutation.GrantLease _ -> "LeaseGrant";
      case Mutation.RevokeLease _ -> "LeaseRevoke";
    };
  }

  private void count(Operation operation, @Nullable Result result) {
    switch (operation) {
      case Operation.Put put -> env.measure(Measure.PUT, put.key().length() + put.value().length());
      case Operation.DeleteRange _ -> env.measure(Measure.DELETE, 1);
      case Operation.Range _ -> env.measure(Measure.NESTED_RANGE, 1);
      case Operation.GuardedCommit commit -> {
        env.measure(Measure.TRANSACTION, 1);
        if (result instanceof Result.Committed(_, var succeeded, var results)) {
          var branch = succeeded ? commit.success() : commit.failure();
          for (int i = 0; i < branch.size(); i++) {
            count(branch.get(i), i < results.size() ? results.get(i) : null);
          }
        }
      }
    }
  }

  private void purged(PurgeRows rows, long now) {
    env.measure(Measure.PURGED_VERSIONS, rows.versions());
    env.measure(Measure.PURGE_PAUSE, now - batchNanos);
    if (rows.isComplete()) {
      env.measure(Measure.COMPACTED, now - compactionNanos);
    }
  }
}

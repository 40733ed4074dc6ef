package io.concordkv.series;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.local.NodeAnswers;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Answer;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.requests.NodeLoop;
import io.concordkv.node.table.SpaceCost;
import io.concordkv.series.points.SeriesPartition;
import java.util.List;
import java.util.function.Supplier;

/// The keys, the history and the quota of a replica on this member. The methods block.
final class ReplicaStore implements SeriesStore {
  /// A commit of upkeep takes at most this part of a quota.
  private static final int COMMITS_PER_QUOTA = 32;

  private static final int MIN_COMMIT_BYTES = 4096;

  /// @param quotaBytes the quota, or `Long.MAX_VALUE` if there is none
  /// @param alarms the active ones of the type `NOSPACE`
  record Space(long usedBytes, long quotaBytes, List<Alarm> alarms) {
    long freeBytes() {
      return quotaBytes - usedBytes;
    }
  }

  private final NodeLoop loop;
  private final HostedShard shard;

  ReplicaStore(NodeLoop loop, HostedShard shard) {
    this.loop = loop;
    this.shard = shard;
  }

  @Override
  public Result.Ranged read(RangeQuery query) {
    return NodeAnswers.<Answer<Result.Ranged>>ofCluster(reply -> shard.range(query, true, reply))
        .value();
  }

  @Override
  public List<Result.Ranged> readAll(List<RangeQuery> queries) {
    if (queries.size() <= 1) {
      return SeriesStore.super.readAll(queries);
    }
    var all = SeriesStore.guarded(queries.stream().<Operation>map(Operation.Range::new).toList());
    var done =
        (Result.Committed)
            NodeAnswers.<Answer<Result>>ofCluster(reply -> shard.readSerializable(all, reply))
                .value();
    return done.results().stream().map(Result.Ranged.class::cast).toList();
  }

  @Override
  public Result.Committed commit(Operation.GuardedCommit commit) {
    return (Result.Committed)
        NodeAnswers.<Answer<Result>>ofCluster(reply -> shard.write(commit, reply)).value();
  }

  @Override
  public Result.Committed rewrite(Operation.GuardedCommit commit) {
    long cost = SpaceCost.of(commit);
    if (cost > 0 && cost >= space().freeBytes()) {
      compact(revision());
      if (cost >= space().freeBytes()) {
        throw new ConcordException(ErrorCode.NO_SPACE);
      }
    }
    return commit(commit);
  }

  @Override
  public int rewriteBytes() {
    return Math.clamp(space().quotaBytes / COMMITS_PER_QUOTA, MIN_COMMIT_BYTES, COMMIT_BYTES);
  }

  @Override
  public long era() {
    return inspect(() -> shard.stateMachine().store().era());
  }

  long revision() {
    return keys(SeriesPartition.COUNTERS, 1).revision();
  }

  /// Deletes the history before `revision`.
  void compact(long revision) {
    try {
      if (revision > inspect(() -> shard.stateMachine().store().compactRevision())) {
        var _ =
            NodeAnswers.<Answer<Result>>ofCluster(reply -> shard.compact(revision, false, reply));
      }
    } catch (ConcordException e) {
      if (e.code() != ErrorCode.COMPACTED) {
        throw e;
      }
    }
  }

  Space space() {
    return inspect(() ->
        new Space(
            shard.storedBytes() + shard.stateMachine().auth().bytes(),
            shard.quotaBytes() > 0 ? shard.quotaBytes() : Long.MAX_VALUE,
            shard.stateMachine().notices().alarms().stream()
                .filter(each -> each.type() == Alarm.NO_SPACE)
                .toList()));
  }

  void end(Alarm alarm) {
    var _ = NodeAnswers.<Answer<List<Alarm>>>ofCluster(reply -> shard.alarms().end(alarm, reply));
  }

  private <T> T inspect(Supplier<T> onLoop) {
    return NodeAnswers.<T>ofCluster(reply -> loop.inspect(onLoop, reply));
  }
}

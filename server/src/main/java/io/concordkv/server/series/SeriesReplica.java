package io.concordkv.server.series;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.proto.v1.SeriesSettings;
import io.concordkv.server.points.SeriesKeys;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A replica with series on this member, and its periodic work.
final class SeriesReplica implements SeriesStore {
  private static final Logger LOG = LoggerFactory.getLogger(SeriesReplica.class);

  private final Node node;
  private final HostedShard shard;
  private final TailWriter writer;
  private long roundNanos = System.nanoTime();

  /// The revision at the end of the previous round.
  private long notedRevision;

  private long compactedRevision;

  /// The failures of upkeep since the last round without one. Each kind is logged once.
  private final Set<ErrorCode> reported = EnumSet.noneOf(ErrorCode.class);

  private boolean failed;

  SeriesReplica(Node node, HostedShard shard, LongSupplier maxTails) {
    this.node = node;
    this.shard = shard;
    writer =
        new TailWriter(
            this, node.memory().account(MemoryUse.REQUESTS, "packing of series"), maxTails);
  }

  TailWriter writer() {
    return writer;
  }

  @Override
  public Result.Ranged read(RangeQuery query) {
    return AwaitedReply.<Answer<Result.Ranged>>of(reply -> shard.range(query, true, reply)).value();
  }

  @Override
  public Result.Committed commit(Operation.GuardedCommit commit) {
    return (Result.Committed)
        AwaitedReply.<Answer<Result>>of(reply -> shard.write(commit, reply)).value();
  }

  /// Does the work that is due at the leader. Only one thread calls it. Each step runs even if
  /// another fails: a full keyspace refuses packing, and needs the deletions.
  void maintain(int keyspace, SeriesSettings settings) {
    if (System.nanoTime() - roundNanos
        < TimeUnit.MILLISECONDS.toNanos(settings.getPackAfterMillis())) {
      attempt(writer::relieve);
      return;
    }
    roundNanos = System.nanoTime();
    attempt(() -> writer.pack(ChunkPacker::packAll));
    if (settings.getRetentionMillis() > 0) {
      attempt(() -> expire(keyspace));
    }
    attempt(this::compact);
    if (!failed) {
      reported.clear();
    }
    failed = false;
  }

  /// Reads the latest retention: this member may have missed that it became longer.
  private void expire(int keyspace) {
    var latest =
        SeriesDeclarations.settings(AwaitedReply.<ShardMap>of(node.keyspaces()::map), keyspace);
    writer.pack(packer -> packer.expire(SeriesDeclarations.oldestMillis(latest)));
  }

  private void compact() {
    long revision = notedRevision;
    notedRevision = keys(SeriesKeys.TAILS, 1).revision();
    if (revision > compactedRevision) {
      try {
        var _ = AwaitedReply.<Answer<Result>>of(reply -> shard.compact(revision, false, reply));
      } catch (ConcordException e) {
        if (e.code() != ErrorCode.COMPACTED) {
          throw e;
        }
      }
      compactedRevision = revision;
    }
  }

  private void attempt(Runnable step) {
    try {
      step.run();
    } catch (ConcordException e) {
      failed = true;
      if (reported.add(e.code())) {
        LOG.warn(
            "packing or retention of series postponed shard={} cause={}",
            shard.id(),
            e.getMessage());
      }
    }
  }
}

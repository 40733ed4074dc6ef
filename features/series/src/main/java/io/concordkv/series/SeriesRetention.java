package io.concordkv.series;

import io.concordkv.base.env.Clock;
import io.concordkv.edge.local.NodeAnswers;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.node.health.ClockWatch;
import io.concordkv.node.requests.NodeLoop;
import io.concordkv.proto.v1.SeriesSettings;

/// Decides which points have expired.
///
/// This member may have missed that a retention became longer, and its wall clock may be wrong. So
/// a decision that hides or discards points needs [#latestMap] and [#oldestKeptMillis].
record SeriesRetention(Clock clock, ClockWatch clocks, NodeLoop loop, KeyspaceChanges keyspaces) {
  /// Returns the shard map with all acknowledged changes of retentions. Blocks.
  ShardMap latestMap() {
    return NodeAnswers.ofCluster(keyspaces::map);
  }

  /// Returns the time of the oldest point that has not expired by the unchecked wall clock.
  long estimatedOldestMillis(SeriesSettings settings) {
    return SeriesDeclarations.oldestMillis(settings, clock.wall().toEpochMilli());
  }

  /// Returns the time of the oldest point that has not expired by the checked clock. Blocks.
  long oldestKeptMillis(SeriesSettings settings) {
    return SeriesDeclarations.oldestMillis(
        settings,
        NodeAnswers.<Long>ofCluster(reply -> loop.inspect(clocks::retentionMillis, reply)));
  }
}

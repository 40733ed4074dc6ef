package io.concordkv.node.placement;

import java.util.List;

/// The load of a shard.
///
/// @param leader the node that leads the shard, or 0 if it has no leader or its replicas still move
/// @param bytes the stored data
/// @param outranked the nodes that must not lead: they lag, or another has a higher priority
/// @param readsPerSecond the reads of all replicas together
/// @param resting the nodes whose replicas have arrived recently
public record ShardLoad(
    long leader,
    long bytes,
    double entriesPerSecond,
    List<Long> outranked,
    double readsPerSecond,
    List<Long> resting) {
  public ShardLoad {
    outranked = List.copyOf(outranked);
    resting = List.copyOf(resting);
  }

  /// The load of a shard that must not change at present.
  public static ShardLoad unsettled(long bytes) {
    return new ShardLoad(0, bytes, 0, List.of(), 0, List.of());
  }

  /// Whether the shard has a leader, and its members are those of its placement.
  public boolean isSettled() {
    return leader != 0;
  }
}

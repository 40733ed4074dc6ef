package io.concordkv.node.placement;

import java.util.List;

/// The storage quota of a replica, and the alarms of its shard.
///
/// @param bytes the quota, or 0 if there is none
/// @param alarms the types of the active alarms, each once
public record ShardQuota(long bytes, List<Integer> alarms) {
  public static final ShardQuota NONE = new ShardQuota(0, List.of());

  public ShardQuota {
    alarms = List.copyOf(alarms);
  }
}

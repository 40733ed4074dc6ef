package io.concordkv.edge.metrics;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.LocalShards;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.limits.MemoryShare;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/// The state of the replicas of a member, summed for each keyspace.
final class KeyspaceMetrics {
  private static final Span ALL_KEYS = Span.prefix(Bytes.EMPTY);

  private final Map<String, Replicas> keyspaces = new TreeMap<>();
  private final List<MemoryShare> shares;

  /// The replicas of one keyspace.
  private static final class Replicas {
    private long usedBytes;
    private double quotaBytes;
    private double fullest;
    private long keys;
    private long streams;
    private long watchers;
    private long slowWatchers;
    private boolean noSpace;
    private boolean corrupt;

    void add(HostedShard shard) {
      var state = shard.stateMachine();
      long bytes = shard.storedBytes();
      usedBytes += bytes;
      quotaBytes += (double) shard.quotaBytes();
      if (shard.quotaBytes() > 0) {
        fullest = Math.max(fullest, (double) bytes / shard.quotaBytes());
      }
      keys += state.store().count(ALL_KEYS);
      streams += state.watches().streams();
      watchers += state.watches().watchers();
      slowWatchers += state.watches().laggingWatchers();
      for (var alarm : state.notices().alarms()) {
        noSpace |= alarm.type() == Alarm.NO_SPACE;
        corrupt |= alarm.type() == Alarm.CORRUPT;
      }
    }
  }

  /// Reads the replicas. Call it on the loop of the node.
  KeyspaceMetrics(LocalShards local) {
    shares = local.memoryShares();
    of(KeyspaceDescriptor.DEFAULT.name()).add(local.defaultShard());
    var map = local.map();
    for (var shard : map.shards()) {
      var keyspace = map.keyspace(shard.keyspace());
      var hosted = shard.id() == ShardMap.DEFAULT_SHARD ? null : local.find(shard.id());
      if (keyspace != null && hosted != null) {
        of(keyspace.name()).add(hosted);
      }
    }
  }

  private Replicas of(String keyspace) {
    return keyspaces.computeIfAbsent(keyspace, _ -> new Replicas());
  }

  /// @param leaderless whether a replica of a keyspace knows no leader
  void collect(MetricSamples out, Predicate<String> leaderless) {
    total(out, "keys_total", "Keys of all keyspaces.", each -> each.keys);
    total(out, "watch_stream_total", "Streams of watches.", each -> each.streams);
    total(out, "watcher_total", "Watches.", each -> each.watchers);
    total(out, "slow_watcher_total", "Watches that lag.", each -> each.slowWatchers);
    keyspaces.forEach((name, each) -> {
      var of = "concordkv_keyspace_";
      var label = new String[] {"keyspace", name};
      out.gauge(of + "used_bytes", "Data that counts for the quota.", each.usedBytes, label);
      out.gauge(of + "quota_bytes", "Storage quota; 0: none.", each.quotaBytes, label);
      out.gauge(
          of + "quota_used_ratio", "Quota utilization of the fullest shard.", each.fullest, label);
      out.gauge(of + "keys", "Keys.", each.keys, label);
      out.gauge(of + "watchers", "Watches.", each.watchers, label);
      out.flag(
          of + "has_leader", "Whether all replicas know a leader.", !leaderless.test(name), label);
      var help = "Whether an alarm is active.";
      out.flag(of + "alarm", help, each.corrupt, "keyspace", name, "alarm", "CORRUPT");
      out.flag(of + "alarm", help, each.noSpace, "keyspace", name, "alarm", "NOSPACE");
    });
    for (var share : shares) {
      var labels =
          new String[] {
            "keyspace", share.keyspace(), "use", share.use().name().toLowerCase(Locale.ROOT)
          };
      out.gauge(
          "concordkv_keyspace_memory_bytes",
          "Memory for data (state) or watches.",
          share.heldBytes(),
          labels);
      out.gauge(
          "concordkv_keyspace_memory_used_ratio",
          "Utilization of the memory that the keyspace can get; at 1, it cannot grow.",
          share.usedRatio(),
          labels);
    }
  }

  private void total(MetricSamples out, String name, String help, ToLongFunction<Replicas> value) {
    long sum = keyspaces.values().stream().mapToLong(value).sum();
    out.gauge("etcd_debugging_mvcc_" + name, help, sum);
  }
}

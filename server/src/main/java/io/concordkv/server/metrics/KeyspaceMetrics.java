package io.concordkv.server.metrics;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.command.Alarm;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/// The state of the replicas of a member, summed for each keyspace.
final class KeyspaceMetrics {
  private static final Span ALL_KEYS = Span.prefix(Bytes.EMPTY);

  private final Map<String, Replicas> keyspaces = new TreeMap<>();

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
      long bytes = state.store().bytes();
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
  KeyspaceMetrics(Node node) {
    of(KeyspaceDescriptor.DEFAULT.name()).add(node.defaultShard());
    var map = node.defaultShard().stateMachine().shardMap();
    for (var shard : map.shards()) {
      var keyspace = map.keyspace(shard.keyspace());
      var hosted = shard.id() == Node.GROUP ? null : node.hosted(shard.id());
      if (keyspace != null && hosted != null) {
        of(keyspace.name()).add(hosted);
      }
    }
  }

  private Replicas of(String keyspace) {
    return keyspaces.computeIfAbsent(keyspace, _ -> new Replicas());
  }

  /// @param leaderless whether a replica of a keyspace knows no leader
  void write(MetricsText text, Predicate<String> leaderless) {
    total(text, "keys_total", "Keys of all keyspaces.", each -> (double) each.keys);
    total(text, "watch_stream_total", "Streams of watches.", each -> (double) each.streams);
    total(text, "watcher_total", "Watches.", each -> (double) each.watchers);
    total(text, "slow_watcher_total", "Watches that lag.", each -> (double) each.slowWatchers);
    each(text, "used_bytes", "Data that counts for the quota.", each -> (double) each.usedBytes);
    each(text, "quota_bytes", "Storage quota; 0: none.", each -> each.quotaBytes);
    each(text, "quota_used_ratio", "Used part of the fullest shard.", each -> each.fullest);
    each(text, "keys", "Keys.", each -> (double) each.keys);
    each(text, "watchers", "Watches.", each -> (double) each.watchers);
    var led = "concordkv_keyspace_has_leader";
    text.metric(led, "gauge", "Whether all replicas know a leader.");
    for (var name : keyspaces.keySet()) {
      text.sample(led, MetricsText.labels("keyspace", name), leaderless.test(name) ? 0 : 1);
    }
    var alarms = "concordkv_keyspace_alarm";
    text.metric(alarms, "gauge", "Whether an alarm is active.");
    keyspaces.forEach((name, each) -> {
      var labels = MetricsText.labels("keyspace", name);
      text.sample(alarms, MetricsText.with(labels, "alarm", "CORRUPT"), each.corrupt ? 1 : 0);
      text.sample(alarms, MetricsText.with(labels, "alarm", "NOSPACE"), each.noSpace ? 1 : 0);
    });
  }

  private void total(MetricsText text, String name, String help, ToDoubleFunction<Replicas> value) {
    double sum = keyspaces.values().stream().mapToDouble(value).sum();
    text.metric("etcd_debugging_mvcc_" + name, "gauge", help, sum);
  }

  private void each(MetricsText text, String end, String help, ToDoubleFunction<Replicas> value) {
    var name = "concordkv_keyspace_" + end;
    text.metric(name, "gauge", help);
    keyspaces.forEach((keyspace, each) ->
        text.sample(name, MetricsText.labels("keyspace", keyspace), value.applyAsDouble(each)));
  }
}

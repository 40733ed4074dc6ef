package io.concordkv.server.rpc;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.site.SiteMessages;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.RateLimit;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.control.ClusterPlacement;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.proto.v1.Shard;
import java.time.Duration;
import java.util.function.LongUnaryOperator;

/// Converts keyspaces between messages and records.
final class KeyspaceMessages {
  private static final int MAX_REPLICAS = 255;

  private KeyspaceMessages() {}

  /// @param authenticates whether `default` has authentication
  /// @param leader the leader of a shard, or 0 if it is unknown
  static Keyspace keyspace(
      ShardMap map, KeyspaceDescriptor keyspace, boolean authenticates, LongUnaryOperator leader) {
    var settings = keyspace.settings();
    var message =
        Keyspace.newBuilder()
            .setId(keyspace.id())
            .setName(keyspace.name())
            .setSettings(
                KeyspaceSettings.newBuilder()
                    .setReplicas(settings.replicas())
                    .setQuotaBytes(settings.quotaBytes())
                    .setIdempotencyRetentionSeconds(settings.idempotencyRetention().toSeconds())
                    .setTransactions(settings.transactions()))
            .setClosing(keyspace.closing());
    SiteMessages.add(map.sites().policy(keyspace.id()), message.getSettingsBuilder());
    if (settings.rateLimit().callsPerSecond() > 0) {
      message.getSettingsBuilder().setRateLimit(settings.rateLimit().callsPerSecond());
    }
    if (settings.rateLimit().reportOnly()) {
      message.getSettingsBuilder().setRateLimitReportOnly(true);
    }
    if (authenticates && (keyspace.isTenant() || keyspace.isSharded())) {
      message.getSettingsBuilder().setClosed(true);
    }
    if (keyspace.isSharded()) {
      message.setPartitioning(partitioning(keyspace.partitioning()));
    }
    for (var shard : map.shardsOf(keyspace.id())) {
      message.addShards(shard(shard, leader.applyAsLong(shard.id())));
    }
    return message.build();
  }

  /// Adds the data, the quota and the alarms of a shard to those of its keyspace.
  static void addUse(Keyspace.Builder keyspace, ClusterPlacement.ShardState shard) {
    long quota = shard.quota().bytes();
    int percent = quota == 0 ? 0 : (int) (100.0 * shard.bytes() / quota);
    keyspace
        .setUsedBytes(keyspace.getUsedBytes() + shard.bytes())
        .setLimitBytes(
            keyspace.getLimitBytes() + Math.min(quota, Long.MAX_VALUE - keyspace.getLimitBytes()))
        .setUsedPercent(Math.max(keyspace.getUsedPercent(), percent));
    for (int type : shard.quota().alarms()) {
      var name = new Alarm(0, type).typeName();
      if (!keyspace.getAlarmsList().contains(name)) {
        keyspace.addAlarms(name);
      }
    }
  }

  private static Shard shard(ShardDescriptor shard, long leader) {
    var message = Shard.newBuilder();
    if (shard.cursorId() != shard.keyspace()) {
      message.setCursorKeyspace(shard.cursorId());
    }
    return message
        .setId(shard.id())
        .addAllPlacement(shard.placement())
        .setFrom(ByteStrings.of(shard.from()))
        .setTo(ByteStrings.of(shard.to()))
        .setLeader(leader)
        .build();
  }

  private static Partitioning partitioning(KeyspaceDescriptor.Partitioning partitioning) {
    return Partitioning.newBuilder()
        .setInput(
            switch (partitioning.input()) {
              case KEY -> Partitioning.Input.KEY;
              case TAG -> Partitioning.Input.TAG;
              case PATH -> Partitioning.Input.PATH;
            })
        .setPathParts(partitioning.pathParts())
        .build();
  }

  /// Fails with a [ConcordException] if the message is invalid.
  static KeyspaceDescriptor.Partitioning partitioning(Partitioning message) {
    var input =
        switch (message.getInput()) {
          case KEY -> HashInput.KEY;
          case TAG -> HashInput.TAG;
          case PATH -> HashInput.PATH;
          case UNRECOGNIZED -> throw new ConcordException(ErrorCode.BAD_SETTING);
        };
    int parts = message.getPathParts();
    int least = input == HashInput.PATH ? 1 : 0;
    int most = input == HashInput.PATH ? KeyspaceDescriptor.Partitioning.MAX_PATH_PARTS : 0;
    if (parts < least || parts > most) {
      throw new ConcordException(ErrorCode.BAD_SETTING);
    }
    return KeyspaceDescriptor.Partitioning.hashed(input, parts);
  }

  /// Fails with a [ConcordException] if a setting is invalid.
  static void check(KeyspaceSettings wanted) {
    boolean valid =
        wanted.getReplicas() >= 0
            && wanted.getReplicas() <= MAX_REPLICAS
            && wanted.getQuotaBytes() >= 0
            && wanted.getRateLimit() >= 0
            && wanted.getRateLimit() <= RateLimit.MAX_CALLS_PER_SECOND
            && (!wanted.hasIdempotencyRetentionSeconds()
                || io.concordkv.node.cluster.KeyspaceSettings.isValidRetention(
                    wanted.getIdempotencyRetentionSeconds()));
    if (!valid) {
      throw new ConcordException(ErrorCode.BAD_SETTING);
    } else if (wanted.hasClosed() && !wanted.getClosed()) {
      throw new ConcordException(ErrorCode.KEYSPACE_CANNOT_OPEN);
    }
  }

  /// Changes the settings that the message has.
  static io.concordkv.node.cluster.KeyspaceSettings changed(
      io.concordkv.node.cluster.KeyspaceSettings settings, KeyspaceSettings wanted) {
    check(wanted);
    var changed =
        wanted.hasQuotaBytes() ? settings.withQuotaBytes(wanted.getQuotaBytes()) : settings;
    var limit = settings.rateLimit();
    changed =
        changed.withRateLimit(
            new RateLimit(
                wanted.hasRateLimit() ? wanted.getRateLimit() : limit.callsPerSecond(),
                wanted.hasRateLimitReportOnly()
                    ? wanted.getRateLimitReportOnly()
                    : limit.reportOnly()));
    if (wanted.hasIdempotencyRetentionSeconds()) {
      changed =
          changed.withIdempotencyRetention(
              Duration.ofSeconds(wanted.getIdempotencyRetentionSeconds()));
    }
    if (wanted.hasTransactions()) {
      changed = changed.withTransactions(wanted.getTransactions());
    }
    return wanted.hasReplicas() ? changed.withReplicas(wanted.getReplicas()) : changed;
  }
}

package io.concordkv.series;

import com.google.protobuf.InvalidProtocolBufferException;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.proto.v1.SeriesKeyspace;
import io.concordkv.proto.v1.SeriesSettings;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SeriesPartition;
import io.concordkv.series.points.SortedPoints;
import java.time.Duration;

/// The settings of keyspaces for series, which are declarations in the shard map.
final class SeriesDeclarations {
  static final SeriesSettings DEFAULTS =
      SeriesSettings.newBuilder()
          .setRetentionMillis(0)
          .setPackAfterMillis(Duration.ofMinutes(5).toMillis())
          .build();

  private static final String NAME = "series";

  /// By default, each shard can be split twice, and a keyspace into 16 shards.
  private static final int SHARD_PARTITIONS = 4;

  private static final int MIN_PARTITIONS = 16;

  private SeriesDeclarations() {}

  /// The defaults of a new keyspace, with its partitions.
  static SeriesSettings initial(SeriesSettings wanted, int shards) {
    int partitions = Math.max(1, shards * SHARD_PARTITIONS);
    while (shards > 0 && partitions < MIN_PARTITIONS) {
      partitions *= 2;
    }
    partitions = wanted.hasPartitions() ? wanted.getPartitions() : partitions;
    if (partitions != 0 && (partitions < shards || partitions > SeriesPartition.MAX_COUNT)) {
      throw SeriesName.invalid(
          "a keyspace needs a partition for each shard, and may have at most 4,096");
    }
    return partitions == 0 ? DEFAULTS : DEFAULTS.toBuilder().setPartitions(partitions).build();
  }

  /// Fails with `BAD_SERIES` for settings out of range.
  static Declaration of(int keyspace, SeriesSettings present, SeriesSettings changes) {
    long retention = (changes.hasRetentionMillis() ? changes : present).getRetentionMillis();
    long packAfter = (changes.hasPackAfterMillis() ? changes : present).getPackAfterMillis();
    if (changes.hasPartitions() && changes.getPartitions() != present.getPartitions()) {
      throw SeriesName.invalid("the partitions of a keyspace cannot change: create another one");
    }
    if (retention < 0) {
      throw SeriesName.invalid("the retention is negative: 0 keeps all points");
    }
    if (packAfter < 1000 || packAfter > Duration.ofDays(1).toMillis()) {
      throw SeriesName.invalid("the time until packing is from 1 second to 1 day");
    }
    var settings =
        present.toBuilder().setRetentionMillis(retention).setPackAfterMillis(packAfter).build();
    return new Declaration(
        keyspace,
        Declaration.Kind.SERIES,
        settings.getPartitions() == 0 ? NAME : Declaration.PARTITIONED_SERIES,
        0,
        Bytes.wrap(settings.toByteArray()));
  }

  static KeyspaceDescriptor keyspace(ShardMap map, String name) {
    var keyspace = map.keyspace(name);
    if (keyspace == null) {
      throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
    }
    return keyspace;
  }

  /// Fails if the keyspace is not for series.
  static SeriesSettings settings(ShardMap map, String keyspace) {
    return settings(map, keyspace(map, keyspace).id());
  }

  static SeriesSettings settings(ShardMap map, int keyspace) {
    var declared = map.declarations().of(keyspace, Declaration.Kind.SERIES);
    if (declared.isEmpty()) {
      throw SeriesName.invalid(
          "this keyspace is not for series. Select one that `concord series create NAME` has made");
    }
    try {
      return SeriesSettings.parseFrom(declared.getFirst().message().toByteBuffer());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }

  /// The time of the oldest point that has not expired.
  ///
  /// @param nowMillis the current time, or 0 if it is in doubt, so that nothing expires
  static long oldestMillis(SeriesSettings settings, long nowMillis) {
    long retention = settings.getRetentionMillis();
    return retention == 0 || nowMillis == 0
        ? SortedPoints.FIRST_MILLIS
        : Math.max(SortedPoints.FIRST_MILLIS, nowMillis - retention);
  }

  static SeriesKeyspace describe(ShardMap map, KeyspaceDescriptor keyspace) {
    return SeriesKeyspace.newBuilder()
        .setName(keyspace.name())
        .setSettings(settings(map, keyspace.id()))
        .setShards(
            keyspace.isSharded()
                ? new ShardRouter(keyspace, map.shardsOf(keyspace.id())).all().size()
                : 0)
        .build();
  }
}

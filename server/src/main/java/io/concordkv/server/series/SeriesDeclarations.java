package io.concordkv.server.series;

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
import io.concordkv.server.points.SeriesName;
import io.concordkv.server.points.SortedPoints;
import java.time.Duration;

/// The settings of keyspaces for series, which are declarations in the shard map.
final class SeriesDeclarations {
  static final SeriesSettings DEFAULTS =
      SeriesSettings.newBuilder()
          .setRetentionMillis(0)
          .setPackAfterMillis(Duration.ofMinutes(5).toMillis())
          .build();

  private static final String NAME = "series";

  private SeriesDeclarations() {}

  /// Fails with `BAD_SERIES` for settings out of range.
  static Declaration of(int keyspace, SeriesSettings present, SeriesSettings changes) {
    long retention = (changes.hasRetentionMillis() ? changes : present).getRetentionMillis();
    long packAfter = (changes.hasPackAfterMillis() ? changes : present).getPackAfterMillis();
    if (retention < 0) {
      throw SeriesName.invalid("the retention is negative: 0 keeps all points");
    }
    if (packAfter < 1000 || packAfter > Duration.ofDays(1).toMillis()) {
      throw SeriesName.invalid("the time until packing is from 1 second to 1 day");
    }
    var settings =
        present.toBuilder().setRetentionMillis(retention).setPackAfterMillis(packAfter).build();
    return new Declaration(
        keyspace, Declaration.Kind.SERIES, NAME, 0, Bytes.wrap(settings.toByteArray()));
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
    var declared = map.declarations().find(keyspace, Declaration.Kind.SERIES, NAME);
    if (declared == null) {
      throw SeriesName.invalid(
          "this keyspace is not for series. Select one that `concord series create NAME` has made");
    }
    try {
      return SeriesSettings.parseFrom(declared.message().toByteBuffer());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }

  /// The time of the oldest point that has not expired.
  static long oldestMillis(SeriesSettings settings) {
    long retention = settings.getRetentionMillis();
    return retention == 0
        ? SortedPoints.FIRST_MILLIS
        : Math.max(SortedPoints.FIRST_MILLIS, System.currentTimeMillis() - retention);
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

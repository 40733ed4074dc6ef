package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import java.util.List;
import java.util.stream.Stream;

/// A change of the shard map, which takes effect only if the map still has the version that the
/// change was computed from. So concurrent changes never mix.
///
/// @param ifVersion the required version
public record ShardMapUpdate(long ifVersion, List<Row> rows) {
  /// A row of the table.
  ///
  /// @param value the new value, or empty if the row is deleted
  public record Row(Bytes key, Bytes value) {}

  public ShardMapUpdate {
    rows = List.copyOf(rows);
  }

  /// Whether a row is that of a [Declaration].
  public boolean hasDeclaration() {
    return rows.stream().anyMatch(ShardMapFormat::isOfDeclaration);
  }

  /// Whether a row is that of a [closed][KeyspaceSettings#closed] or a ranked keyspace.
  public boolean hasClosedOrRankedKeyspace() {
    return rows.stream().anyMatch(ShardMapFormat::isOfClosedOrRankedKeyspace);
  }

  /// Whether a row is that of a keyspace with its own retention or placement of idempotency keys.
  public boolean hasRetention() {
    return rows.stream().anyMatch(ShardMapFormat::isOfKeyspaceWithRetention);
  }

  /// Whether a row is that of a keyspace with a [RateLimit].
  public boolean hasRateLimit() {
    return rows.stream().anyMatch(ShardMapFormat::isOfRateLimitedKeyspace);
  }

  /// Whether a row declares time series in partitions.
  public boolean hasPartitionedSeries() {
    return rows.stream().anyMatch(ShardMapFormat::isOfPartitionedSeries);
  }

  /// Whether a row is one of the [CertificateBindings].
  public boolean hasCertificate() {
    return rows.stream().anyMatch(ShardMapFormat::isOfCertificate);
  }

  /// Whether a row is about datacenters.
  public boolean hasSiteRow() {
    return rows.stream().map(Row::key).anyMatch(SiteRows::isSiteKey);
  }

  /// This update with further rows.
  public ShardMapUpdate and(List<Row> more) {
    return new ShardMapUpdate(ifVersion, Stream.concat(rows.stream(), more.stream()).toList());
  }
}

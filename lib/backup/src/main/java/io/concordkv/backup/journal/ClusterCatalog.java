package io.concordkv.backup.journal;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The keyspaces and shards of a source, in order of id. No id is used twice in one cluster.
///
/// @param version grows with each change
/// @param featureLevel the level that a release must know to read the items
/// @param source no part of [#write]
public record ClusterCatalog(
    long clusterId,
    long version,
    int featureLevel,
    List<Keyspace> keyspaces,
    SourceIdentity source) {
  /// @param transactional whether it ever took part in transactions over several keyspaces
  /// @param settings its kind, settings and declarations; only a node decodes them
  public record Keyspace(
      int id, String name, boolean transactional, Bytes settings, List<Shard> shards) {
    public Keyspace {
      shards = List.copyOf(shards);
    }
  }

  /// A shard with its range, which never changes: a split drops one shard and adds two.
  public record Shard(long id, Bytes from, Bytes to) {}

  public ClusterCatalog {
    keyspaces = List.copyOf(keyspaces);
  }

  public ClusterCatalog of(SourceIdentity identity) {
    return new ClusterCatalog(clusterId, version, featureLevel, keyspaces, identity);
  }

  public List<Long> shardIds() {
    return keyspaces.stream().flatMap(each -> each.shards.stream()).map(Shard::id).toList();
  }

  public @Nullable Keyspace keyspace(String name) {
    return keyspaces.stream().filter(each -> each.name.equals(name)).findFirst().orElse(null);
  }

  public @Nullable Keyspace keyspaceOf(long shard) {
    return keyspaces.stream()
        .filter(each -> each.shards.stream().anyMatch(part -> part.id == shard))
        .findFirst()
        .orElse(null);
  }

  public ClusterCatalog withKeyspaces(List<Keyspace> others) {
    return new ClusterCatalog(clusterId, version, featureLevel, others, source);
  }

  public void write(ByteWriter out) {
    out.u64(clusterId)
        .varint(version)
        .u32(featureLevel)
        .list(keyspaces, ClusterCatalog::writeKeyspace);
  }

  public static void writeKeyspace(ByteWriter out, Keyspace keyspace) {
    out.u32(keyspace.id).text(keyspace.name).flag(keyspace.transactional).bytes(keyspace.settings);
    out.list(keyspace.shards, (w, shard) -> w.varint(shard.id).bytes(shard.from).bytes(shard.to));
  }

  public static ClusterCatalog read(ByteReader in) {
    return new ClusterCatalog(
        in.u64(),
        in.varint(),
        in.u32(),
        in.list(ClusterCatalog::readKeyspace),
        SourceIdentity.UNKNOWN);
  }

  public static Keyspace readKeyspace(ByteReader in) {
    return new Keyspace(
        in.u32(),
        in.text(),
        in.flag(),
        in.bytes(),
        in.list(each -> new Shard(each.varint(), each.bytes(), each.bytes())));
  }
}

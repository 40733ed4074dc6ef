package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;

/// Collects several changes of a map into one update. Rows that stay the same are left out.
public final class ShardMapDraft {
  private final long version;
  private final LinkedHashMap<Bytes, Row> rows = new LinkedHashMap<>();

  /// The map with all changes so far.
  private ShardMap map;

  public ShardMapDraft(ShardMap start) {
    version = start.version();
    map = start;
  }

  /// The map with the changes so far.
  public ShardMap map() {
    return map;
  }

  /// The id of the next new keyspace.
  public int nextKeyspace() {
    return ShardMapFormat.head(map.head().value()).nextKeyspace();
  }

  public void put(KeyspaceDescriptor keyspace) {
    if (!keyspace.equals(map.keyspace(keyspace.id()))) {
      add(map.put(keyspace).rows());
    }
  }

  public void put(List<ShardDescriptor> shards) {
    add(
        shards.stream()
            .filter(each -> !each.equals(map.shard(each.id())))
            .map(ShardMapFormat::row)
            .toList());
  }

  /// Replaces all declarations of a keyspace.
  public void declare(int keyspace, Bytes exported) {
    add(map.declarations().rowsToImport(keyspace, exported));
  }

  public void locate(int keyspace, SitePolicy policy) {
    add(map.sites().change(keyspace, policy));
  }

  public void drop(KeyspaceDescriptor keyspace) {
    add(map.drop(keyspace).rows());
  }

  public void remove(ShardDescriptor shard) {
    add(List.of(new Row(ShardMapFormat.shardKey(shard.id()), Bytes.EMPTY)));
  }

  /// Raises the version even without another change, so that all updates under way fail.
  public void touch() {
    add(map.put(Objects.requireNonNull(map.keyspace(KeyspaceDescriptor.DEFAULT.id()))).rows());
  }

  public void add(List<Row> more) {
    if (!more.isEmpty()) {
      more.forEach(row -> rows.put(row.key(), row));
      map = map.with(new ShardMapUpdate(map.version(), more));
    }
  }

  public ShardMapUpdate finish() {
    return new ShardMapUpdate(version, List.copyOf(rows.values()));
  }
}

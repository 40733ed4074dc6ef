package io.concordkv.inspection;

import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.sharded.ShardedKvService;
import io.concordkv.node.HostedShard;
import io.concordkv.node.LocalShards;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The keyspace, or the shard of a sharded keyspace, that a call of `Inspection` has selected.
///
/// @param name `default`, the name of another keyspace, or a [ShardName]
/// @param replica its replica on this member; null for a whole sharded keyspace
/// @param sharded reads the keys of all shards; null unless it is a whole sharded keyspace
/// @param memory the accounts for its calls
/// @param streams its open streams, which end when it stops
public record InspectedKeyspace(
    String name,
    @Nullable HostedShard replica,
    @Nullable ShardedKvService sharded,
    KeyspaceMemory memory,
    OpenStreams streams) {
  /// The name of the keyspace, also if the call has selected one of its shards.
  public String keyspace() {
    return ShardName.parse(name).keyspace();
  }

  /// The replicas of the selected keyspace or shard on this member. On the loop.
  public List<HostedShard> replicas(LocalShards local) {
    return shards(local.map()).stream()
        .map(shard -> local.find(shard.id()))
        .filter(Objects::nonNull)
        .toList();
  }

  /// The selected shards; none if the keyspace has been dropped.
  public List<ShardDescriptor> shards(ShardMap map) {
    if (replica != null) {
      return Stream.ofNullable(map.shard(replica.id())).toList();
    }
    var keyspace = map.keyspace(name);
    return keyspace == null ? List.of() : map.shardsOf(keyspace.id());
  }
}

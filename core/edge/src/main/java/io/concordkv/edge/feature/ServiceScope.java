package io.concordkv.edge.feature;

import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.sharded.ShardedKvService;
import io.concordkv.edge.sharded.ShardedRules;
import io.concordkv.node.HostedShard;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// The keyspace or shard for which a [ServerFeature] makes its services.
///
/// @param name `default`, the name of another keyspace, or that of a shard
/// @param streams its open streams, which end when it stops
/// @param builders makes the builder of a service whose calls use the given memory
public record ServiceScope(
    String name,
    Data data,
    KeyspaceMemory memory,
    OpenStreams streams,
    BiFunction<String, KeyspaceMemory, ServiceBuilder> builders) {
  /// The place of the keys.
  public sealed interface Data {}

  /// An etcd keyspace or one shard, on this member.
  public record OfReplica(HostedShard shard) implements Data {}

  /// A whole sharded keyspace.
  public record OfShards(ShardedRules rules, ShardedKvService keys) implements Data {}

  /// Whether it is the default keyspace, which also has the services for the whole cluster.
  public boolean isCluster() {
    return name.equals(KeyspaceSelector.DEFAULT);
  }

  /// Null for a whole sharded keyspace.
  public @Nullable HostedShard replica() {
    return data instanceof OfReplica(var shard) ? shard : null;
  }

  public ServiceBuilder service(String serviceName) {
    return builders.apply(serviceName, memory);
  }

  /// Returns the builder of a service with a separate memory limit, which lets operators pass while
  /// clients overload the server.
  public ServiceBuilder operatorService(String serviceName) {
    return builders.apply(serviceName, memory.ofOperators());
  }
}

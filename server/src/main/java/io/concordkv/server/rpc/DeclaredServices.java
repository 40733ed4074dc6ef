package io.concordkv.server.rpc;

import io.concordkv.node.HostedShard;
import io.concordkv.proto.v1.IndexesGrpc;
import io.concordkv.proto.v1.SeriesGrpc;
import io.concordkv.proto.v1.ValidatorsGrpc;
import io.concordkv.server.call.ServiceBuilder;
import io.concordkv.server.feature.ServerFeature;
import io.concordkv.server.feature.ServiceScope;
import io.concordkv.server.index.IndexService;
import io.concordkv.server.memory.KeyspaceMemory;
import io.concordkv.server.plugin.KnownValidators;
import io.concordkv.server.plugin.ValidatorService;
import io.concordkv.server.plugin.WriteValidation;
import io.concordkv.server.series.SeriesService;
import io.concordkv.server.sharded.ShardedRules;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.function.Function;

/// The services for the declarations of a keyspace: validators, time series and indexes.
///
/// @deprecated each of them is a [ServerFeature]
@Deprecated
public interface DeclaredServices extends ServerFeature {
  /// The validators that writes must pass, also in a server without these services.
  KnownValidators validators();

  /// The services of an etcd keyspace, or of one shard.
  default List<ServerServiceDefinition> ofReplica(
      Function<String, ServiceBuilder> service,
      String name,
      KeyspaceMemory memory,
      HostedShard store,
      WriteValidation validation) {
    return List.of();
  }

  /// The services of a sharded keyspace.
  default List<ServerServiceDefinition> ofSharded(
      Function<String, ServiceBuilder> service,
      String name,
      KeyspaceMemory memory,
      ShardedRules rules) {
    return List.of();
  }

  @Override
  default List<ServerServiceDefinition> services(ServiceScope scope) {
    var memory = scope.memory();
    return switch (scope.data()) {
      case ServiceScope.OfReplica(var shard) ->
          ofReplica(
              scope::service,
              scope.name(),
              memory,
              shard,
              new WriteValidation(validators(), memory.keyspace(), shard));
      case ServiceScope.OfShards(var rules, _) ->
          ofSharded(scope::service, scope.name(), memory, rules);
    };
  }

  static DeclaredServices none(KnownValidators validators) {
    return () -> validators;
  }

  static DeclaredServices of(
      ValidatorService validators, SeriesService series, IndexService indexes) {
    return new DeclaredServices() {
      @Override
      public KnownValidators validators() {
        return validators.known();
      }

      @Override
      public List<ServerServiceDefinition> ofReplica(
          Function<String, ServiceBuilder> service,
          String name,
          KeyspaceMemory memory,
          HostedShard store,
          WriteValidation validation) {
        return List.of(
            validators.bind(service.apply(ValidatorsGrpc.SERVICE_NAME), validation),
            series.bind(service.apply(SeriesGrpc.SERVICE_NAME), memory, store),
            indexes.bind(service.apply(IndexesGrpc.SERVICE_NAME), name, store));
      }

      @Override
      public List<ServerServiceDefinition> ofSharded(
          Function<String, ServiceBuilder> service,
          String name,
          KeyspaceMemory memory,
          ShardedRules rules) {
        return List.of(
            validators.bind(service.apply(ValidatorsGrpc.SERVICE_NAME), name),
            series.bind(service.apply(SeriesGrpc.SERVICE_NAME), memory, null),
            indexes.bind(service.apply(IndexesGrpc.SERVICE_NAME), name, rules));
      }
    };
  }
}

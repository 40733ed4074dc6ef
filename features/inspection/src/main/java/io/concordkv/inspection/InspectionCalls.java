package io.concordkv.inspection;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.feature.ServiceScope;
import io.concordkv.proto.v1.InspectionGrpc;
import io.grpc.ServerServiceDefinition;
import java.util.List;

/// The calls of one subject of `Inspection`. A server has one instance for all its keyspaces.
public interface InspectionCalls extends ServerFeature {
  /// Adds the methods to the service of one keyspace or shard. It runs for the default keyspace at
  /// the start, and for another one at its first call.
  void bind(ServiceBuilder service, InspectedKeyspace keyspace);

  @Override
  default List<ServerServiceDefinition> services(ServiceScope scope) {
    var keys = scope.data() instanceof ServiceScope.OfShards(_, var all) ? all : null;
    var keyspace =
        new InspectedKeyspace(
            scope.name(), scope.replica(), keys, scope.memory().ofOperators(), scope.streams());
    return List.of(service(scope.operatorService(InspectionGrpc.SERVICE_NAME), keyspace));
  }

  /// Returns the service with the methods of [#bind].
  default ServerServiceDefinition service(ServiceBuilder service, InspectedKeyspace keyspace) {
    bind(service, keyspace);
    return service.build();
  }
}

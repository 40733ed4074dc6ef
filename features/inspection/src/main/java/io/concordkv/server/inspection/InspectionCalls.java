package io.concordkv.server.inspection;

import io.concordkv.server.call.ServiceBuilder;
import io.grpc.ServerServiceDefinition;

/// The calls of one subject of `Inspection`. A server has one instance for all its keyspaces.
public interface InspectionCalls {
  /// Adds the methods to the service of one keyspace or shard. It runs for the default keyspace at
  /// the start, and for another one at its first call.
  void bind(ServiceBuilder service, InspectedKeyspace keyspace);

  /// Returns the service with the methods of [#bind].
  default ServerServiceDefinition service(ServiceBuilder service, InspectedKeyspace keyspace) {
    bind(service, keyspace);
    return service.build();
  }
}

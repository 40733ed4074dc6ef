package io.concordkv.edge.feature;

import io.concordkv.edge.gateway.GatewayRequest;
import io.concordkv.edge.gateway.GatewayResponse;
import io.concordkv.edge.gateway.JsonGateway;
import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.edge.metrics.MetricSource;
import io.grpc.ServerServiceDefinition;
import java.util.List;

/// A part of a server beyond the API of etcd. A server has one instance for all its keyspaces. It
/// adds its guards and its audit log to all services of a feature.
public interface ServerFeature extends MetricSource {
  /// HTTP paths that call the methods of the selected keyspace, behind the rules for web pages.
  interface HttpCalls {
    boolean has(String path);

    /// Returns at once.
    void serve(JsonGateway gateway, GatewayRequest request, byte[] body, GatewayResponse response);
  }

  /// The services of a keyspace or shard. It runs for the default keyspace at the start, and for
  /// another one at its first call. A method that only the default keyspace has is refused in
  /// others.
  default List<ServerServiceDefinition> services(ServiceScope scope) {
    return List.of();
  }

  /// It runs once for each keyspace, so the result may keep its logins.
  default List<HttpCalls> httpCalls() {
    return List.of();
  }

  @Override
  default void collect(MetricSamples samples) {}

  /// Runs when the ports are open.
  default void start() {}

  /// Runs once per election timeout, always on the same thread. It must not block.
  default void tick() {}

  /// Runs once, after the wait for the last calls.
  default void stop() {}
}

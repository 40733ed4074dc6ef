package io.concordkv.edge.gateway;

import io.grpc.Attributes;
import java.util.List;
import java.util.Map;

/// An HTTP request to the gateway.
///
/// @param headers all headers in order; names may repeat and have any case
/// @param connection has the address and the connection of the client
public record GatewayRequest(
    String method, String path, List<Map.Entry<String, String>> headers, Attributes connection) {
  public GatewayRequest {
    headers = List.copyOf(headers);
  }
}

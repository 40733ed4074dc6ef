package io.concordkv.server.http;

import io.concordkv.base.Bytes;
import io.concordkv.edge.wire.NetworkLimits;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// A complete HTTP request.
///
/// @param keepAlive whether the connection stays open after the response
/// @param chunked whether the client understands chunks: those of HTTP/1.0 do not
/// @param body empty if no path needs it
public record HttpMessage(
    HttpMethod method,
    String uri,
    HttpHeaders headers,
    boolean keepAlive,
    boolean chunked,
    Bytes body) {

  /// The decoded path and parameters of a valid `uri`.
  QueryStringDecoder query() {
    return new QueryStringDecoder(uri, StandardCharsets.UTF_8, true, NetworkLimits.HTTP_PARAMETERS);
  }

  /// The values of a parameter in the query.
  public List<String> parameter(String name) {
    return uri.indexOf('?') < 0 ? List.of() : query().parameters().getOrDefault(name, List.of());
  }
}

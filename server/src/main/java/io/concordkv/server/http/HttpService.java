package io.concordkv.server.http;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.function.Consumer;

/// The HTTP requests of a port, in any version of the protocol.
///
/// @param paths has their limits
/// @param server serves each request
public record HttpService(HttpPaths paths, Consumer<HttpExchange> server) {
  /// Throws nothing for a wrong request, because other requests may share its connection.
  void serve(HttpExchange exchange) {
    if (HttpFront.isValid(exchange.request().uri())) {
      server.accept(exchange);
    } else {
      exchange.answer(HttpAnswer.of(HttpResponseStatus.BAD_REQUEST));
    }
  }
}

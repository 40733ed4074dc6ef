package io.concordkv.server;

import io.concordkv.edge.secure.ClientCertificate;
import io.concordkv.node.access.AccessControl;
import io.concordkv.server.http.HttpExchange;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.Consumer;

/// The setting `require-auth`: until authentication is enabled, the client ports serve only the
/// certificate of root. So no application uses a new cluster before it has its users and its data.
final class AuthenticationGate implements ServerInterceptor {
  private static final String REASON =
      "concordkv: the cluster is not set up: until authentication is enabled, --require-auth admits only the certificate of root";

  /// Written by the node's loop.
  private volatile boolean open;

  AuthenticationGate(AccessControl cluster, boolean required) {
    open = !required;
    if (required) {
      cluster.observe(enforced -> open = enforced);
    }
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (open || "root".equals(ClientCertificate.commonName(call))) {
      return next.startCall(call, headers);
    }
    call.close(Status.UNAVAILABLE.withDescription(REASON), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /// The certificate of an HTTP client is never a user.
  Consumer<HttpExchange> guard(Consumer<HttpExchange> server) {
    return exchange -> {
      if (open) {
        server.accept(exchange);
      } else {
        exchange.answer(
            503,
            Map.of("content-type", "text/plain; charset=utf-8"),
            REASON.getBytes(StandardCharsets.UTF_8));
      }
    };
  }
}

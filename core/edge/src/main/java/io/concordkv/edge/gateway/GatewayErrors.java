package io.concordkv.edge.gateway;

import io.concordkv.base.json.JsonQuoting;
import io.concordkv.edge.memory.LimitTrailer;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.RejectedCounter;
import io.grpc.Status;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;

/// Errors in the form of etcd's gateway: an HTTP status for each gRPC code, and a body such as
/// `{"code":3,"message":"etcdserver: key is not provided"}`.
final class GatewayErrors {
  /// The HTTP status of a request that its client ended.
  private static final int CLIENT_CLOSED = 499;

  private static final JsonQuoting QUOTING = new JsonQuoting(c -> c == '\b' || c == '\f');

  private GatewayErrors() {}

  static void send(GatewayResponse response, Status status) {
    response.answer(
        httpStatus(status.getCode()),
        headers(status),
        body(status).getBytes(StandardCharsets.UTF_8));
  }

  static Map<String, String> headers(Status status) {
    var headers = new TreeMap<String, String>();
    headers.put("Content-Type", "application/json");
    if (status.getCode() == Status.Code.UNAUTHENTICATED) {
      headers.put("WWW-Authenticate", message(status));
    }
    var limit = LimitTrailer.of(status);
    if (limit != null) {
      headers.put("Grpc-Trailer-" + LimitTrailer.NAME, limit);
    }
    var code = ErrorStatuses.codeOf(status);
    if (code != null) {
      headers.put("Grpc-Trailer-" + LimitTrailer.ERROR_NAME, code.name());
    }
    if (status.getCause() instanceof RejectedCounter counter) {
      counter.forEachHeader((name, value) -> headers.put("Grpc-Trailer-" + name, value));
    }
    return headers;
  }

  static String body(Status status) {
    var message = message(status);
    return "{\"code\":"
        + status.getCode().value()
        + (message.isEmpty() ? "" : ",\"message\":" + QUOTING.append(new StringBuilder(), message))
        + "}";
  }

  private static String message(Status status) {
    var description = status.getDescription();
    return description == null ? "" : description;
  }

  static int httpStatus(Status.Code code) {
    return switch (code) {
      case OK -> 200;
      case CANCELLED -> CLIENT_CLOSED;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case NOT_FOUND -> 404;
      case ALREADY_EXISTS, ABORTED -> 409;
      case RESOURCE_EXHAUSTED -> 429;
      case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
      case UNIMPLEMENTED -> 501;
      case UNAVAILABLE -> 503;
      case DEADLINE_EXCEEDED -> 504;
    };
  }
}

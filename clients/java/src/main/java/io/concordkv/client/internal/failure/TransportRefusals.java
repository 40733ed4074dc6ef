package io.concordkv.client.internal.failure;

import io.grpc.Status;
import java.util.List;

/// Recognizes the failures which prove that no member has processed a request. gRPC shows them only
/// in the text of a status; its own retry covers one refusal, and only small requests. An unknown
/// text leaves the outcome unknown. This class is internal.
public final class TransportRefusals {
  public static final String TOO_LARGE =
      "a proxy has rejected the request as too large (HTTP status 413): raise its limit, such as"
          + " client_max_body_size of nginx";

  /// RFC 9113, section 8.7. After an error, Netty's servers can name a wrong last stream in GOAWAY.
  private static final List<String> EXCLUDED =
      List.of(
          "Abrupt GOAWAY closed sent stream. HTTP/2 error code: NO_ERROR",
          "Abrupt GOAWAY closed unsent stream",
          "GOAWAY closed buffered stream");

  private static final String REFUSED =
      "RST_STREAM closed stream. HTTP/2 error code: REFUSED_STREAM";

  private TransportRefusals() {}

  /// Whether the other side has closed the connection before the stream.
  public static boolean isExcludedByGoaway(Status status) {
    var text = status.getDescription();
    return text != null && EXCLUDED.stream().anyMatch(text::startsWith);
  }

  /// Whether the other side has refused the stream, or has closed the connection before it. This
  /// proves nothing about a write: HAProxy also refuses streams that it has passed on.
  public static boolean isRefused(Status status) {
    return isExcludedByGoaway(status)
        || String.valueOf(status.getDescription()).startsWith(REFUSED);
  }

  /// Whether the response has ended without trailers, which a proxy can lose.
  public static boolean lacksStatus(Status status) {
    return String.valueOf(status.getDescription()).startsWith("Received unexpected EOS on");
  }

  /// Whether gRPC has refused a message for its size: in a server, or in this client.
  public static boolean exceedsMessageLimit(Throwable failure) {
    var status = Status.fromThrowable(failure);
    var text = String.valueOf(status.getDescription());
    return status.getCode() == Status.Code.RESOURCE_EXHAUSTED
        && (text.contains("larger than max") || text.contains("exceeds maximum size"));
  }

  /// Whether a proxy has rejected the request with an HTTP status of the class 4xx.
  public static boolean isRejectedByProxy(Status status) {
    return String.valueOf(status.getDescription()).startsWith("HTTP status code 4");
  }

  /// Whether a proxy has refused a request for its size.
  public static boolean isTooLarge(Status status) {
    var text = status.getDescription();
    return text != null && text.startsWith("HTTP status code 413");
  }
}

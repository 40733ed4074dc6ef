package io.concordkv.client.internal.failure;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Converts failures to messages for users, without class names.
public final class FailureText {
  /// The error of gRPC if the remote end does not start with an HTTP/2 settings frame.
  private static final Pattern NO_SETTINGS =
      Pattern.compile("First received frame was not SETTINGS.*: ([0-9a-f]+)", Pattern.DOTALL);

  private FailureText() {}

  /// Returns the message of the server or of the network.
  public static String of(Status status) {
    for (var cause = status.getCause(); cause != null; cause = cause.getCause()) {
      var unconnected = ConnectFailure.of(cause);
      if (unconnected != null) {
        return unconnected.text();
      }
      var insecure = TlsFailures.of(cause);
      if (insecure != null) {
        return insecure;
      }
      var message = cause.getMessage();
      var foreign = otherProtocol(message);
      if (foreign != null) {
        return foreign;
      }
      if (cause.getCause() == null
          && !(cause instanceof StatusRuntimeException)
          && message != null) {
        return message.equals("Connection reset") ? "connection reset" : message;
      }
    }
    var text = status.getDescription();
    if (text == null) {
      return status.getCode() == Status.Code.DEADLINE_EXCEEDED
          ? "context deadline exceeded"
          : status.getCode().toString();
    }
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED && !text.contains("etcdserver:")) {
      return "context deadline exceeded";
    }
    if (text.startsWith("HTTP status code ")) {
      var line = text.lines().findFirst().orElse(text);
      boolean gateway = line.matches("HTTP status code 50[234]");
      return (gateway ? "a proxy has no response from its member: " : "it does not speak gRPC: ")
          + line;
    }
    // No other member can serve a shard that is unavailable.
    return text.equals("Network closed for unknown reason")
        ? "connection closed"
        : text.contains(" (shard ") ? text.replace(": ask another one", "") : text;
  }

  private static @Nullable String otherProtocol(@Nullable String message) {
    var found = message == null ? null : NO_SETTINGS.matcher(message);
    if (found == null || !found.find()) {
      return null;
    }
    var hex = found.group(1);
    if (hex.startsWith("1503") || hex.startsWith("1603")) {
      return TlsFailures.NEEDS_TLS;
    }
    var start =
        new String(HexFormat.of().parseHex(hex), StandardCharsets.ISO_8859_1)
            .replaceAll("[^ -~]", ".");
    return "it does not speak gRPC: it begins with \"" + start + "\"";
  }
}

package io.concordkv.client.internal.failure;

import io.netty.handler.ssl.NotSslRecordException;
import java.security.cert.CertificateException;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// Explains failures of TLS connections, with the next step.
final class TlsFailures {
  /// The error that the other side sent, as `Received fatal alert: bad_certificate`.
  private static final Pattern ALERT = Pattern.compile("Received fatal alert: ([a-z0-9_]+)");

  private static final String OPTIONS = "--cert and --key (Java: TlsSettings.withCertificate)";

  static final String NEEDS_TLS = "the server speaks TLS, but the URL says http: use https://";

  private TlsFailures() {}

  /// Returns null if `cause` has another reason.
  static @Nullable String of(Throwable cause) {
    var message = String.valueOf(cause.getMessage());
    if (cause instanceof NotSslRecordException) {
      return "the server does not speak TLS, but the URL says https: use http://";
    }
    if (cause instanceof CertificateException) {
      return message.contains("unknown authority") || message.contains("signed by itself")
          ? message + ": give its CA with --cacert (Java: TlsSettings.withAuthorities)"
          : message;
    }
    var alert = ALERT.matcher(message);
    return cause instanceof SSLException && alert.find() ? refusal(alert.group(1)) : null;
  }

  private static String refusal(String alert) {
    return switch (alert) {
      case "certificate_required" ->
          "the server requires a client certificate: give it with " + OPTIONS;
      case "bad_certificate",
          "certificate_expired",
          "certificate_revoked",
          "certificate_unknown",
          "unknown_ca",
          "unsupported_certificate" ->
          "the server rejected the client certificate (%s): use a valid one with %s"
              .formatted(alert.replace('_', ' '), OPTIONS);
      case "protocol_version", "handshake_failure" ->
          "the server and the client have no TLS version or cipher suite in common";
      default -> "the server ended the TLS handshake: " + alert.replace('_', ' ');
    };
  }
}

package io.concordkv.tls;

import io.netty.handler.ssl.NotSslRecordException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;

/// The readable reason of a failed connection.
public final class TlsFailure {
  /// The reason for a connection that begins with TLS at a port without it.
  public static final String UNEXPECTED_TLS =
      "the other side uses TLS, but this port does not: use http:// in both URLs, or https://";

  /// The reason for a connection without TLS.
  public static final String MISSING_TLS =
      "the other side does not use TLS: use https:// in both URLs, or http://";

  /// An error that the other side sent, as `Received fatal alert: bad_certificate`.
  private static final Pattern ALERT = Pattern.compile("Received fatal alert: ([a-z0-9_]+)");

  /// The first byte of every TLS connection. Neither HTTP nor the protocol of members begins with
  /// it.
  public static final byte FIRST_BYTE = 0x16;

  private TlsFailure() {}

  /// Returns the message about a refused certificate, or else about the handshake, or else that of
  /// the failure.
  public static String reason(Throwable failure) {
    var found = failure;
    for (var cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateException) {
        return String.valueOf(cause.getMessage());
      }
      if (cause instanceof NotSslRecordException) {
        return MISSING_TLS;
      }
      if (cause instanceof SSLException && !(found instanceof SSLException)) {
        found = cause;
      }
    }
    if (found instanceof ClosedChannelException) {
      return "the connection was closed";
    }
    return explained(String.valueOf(found.getMessage()));
  }

  private static String explained(String message) {
    var alert = ALERT.matcher(message);
    if (alert.find()) {
      var name = alert.group(1).replace('_', ' ');
      return name.contains("certificate") || name.equals("unknown ca")
          ? "the other side rejected the certificate of this side (" + name + ")"
          : "the other side ended the TLS handshake (" + name + ")";
    }
    return message.endsWith("Empty client certificate chain")
        ? "the other side has no certificate"
        : message;
  }
}

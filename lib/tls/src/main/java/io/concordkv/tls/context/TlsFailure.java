package io.concordkv.tls.context;

import io.netty.handler.ssl.NotSslRecordException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.util.Locale;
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

  /// An error that the other side sent, as `Received fatal alert: bad_certificate` from the JDK or
  /// `SSLV3_ALERT_BAD_CERTIFICATE` from BoringSSL.
  private static final Pattern ALERT =
      Pattern.compile(
          "(?:Received fatal alert: |OPENSSL_internal:(?:SSLV3|TLSV1)_(?:ALERT_)?)(\\w+)");

  private static final Pattern NATIVE_ERROR = Pattern.compile("OPENSSL_internal:(\\w+)");

  /// BoringSSL's errors that the JDK would repeat: a wrong protocol, or a rejected certificate of
  /// this side.
  private static final Pattern CONCLUSIVE =
      Pattern.compile(
          "VERSION|UNSUPPORTED_PROTOCOL|HTTP|NO_SHARED_CIPHER|ALERT_\\w*(CERTIFICATE|UNKNOWN_CA)");

  private static final String NO_CERTIFICATE = "the other side has no certificate";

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

  /// Whether the JDK might complete a handshake that has failed with BoringSSL. A client whose key
  /// type BoringSSL does not offer sends no certificate, or the alert "handshake failure".
  static boolean mayDependOnProvider(Throwable failure) {
    for (var cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateException) {
        return false;
      }
    }
    var error = NATIVE_ERROR.matcher(String.valueOf(failure.getMessage()));
    return error.find() && !CONCLUSIVE.matcher(error.group(1)).find();
  }

  private static String words(String constant) {
    return constant.toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  private static String explained(String message) {
    var alert = ALERT.matcher(message);
    if (alert.find()) {
      var name = words(alert.group(1));
      return name.contains("certificate") || name.equals("unknown ca")
          ? "the other side rejected the certificate of this side (" + name + ")"
          : "the other side ended the TLS handshake (" + name + ")";
    }
    var error = NATIVE_ERROR.matcher(message);
    if (error.find()) {
      return switch (error.group(1)) {
        case "PEER_DID_NOT_RETURN_A_CERTIFICATE" -> NO_CERTIFICATE;
        case "WRONG_VERSION_NUMBER", "HTTP_REQUEST" -> MISSING_TLS;
        case "UNSUPPORTED_PROTOCOL" ->
            "no TLS version in common: the other side uses TLSv1.1 or older, or a version that --tls-min-version or --tls-max-version excludes";
        case "KEY_USAGE_BIT_INCORRECT" ->
            "the certificate of the other side lacks the key usage digitalSignature";
        case "NO_SHARED_CIPHER" -> "no cipher suites in common";
        default -> "TLS error: " + words(error.group(1));
      };
    }
    if (message.startsWith("Unable to find key material")) {
      return "no cipher suite or signature algorithm in common";
    }
    return message.endsWith("Empty client certificate chain") ? NO_CERTIFICATE : message;
  }
}

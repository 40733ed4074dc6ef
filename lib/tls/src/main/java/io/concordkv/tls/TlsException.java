package io.concordkv.tls;

/// Unusable TLS settings or files. The message names the file, the cause and the remedy.
public final class TlsException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /// Creates an exception without a cause.
  public TlsException(String message) {
    super(message);
  }

  /// Creates an exception for the failure `cause`.
  public TlsException(String message, Throwable cause) {
    super(message, cause);
  }
}

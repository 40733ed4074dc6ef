package io.concordkv.tls;

/// Unusable TLS settings or files. The message names the file, the cause and the remedy.
public final class TlsException extends RuntimeException {
  private static final long serialVersionUID = 1;

  TlsException(String message) {
    super(message);
  }

  TlsException(String message, Throwable cause) {
    super(message, cause);
  }
}

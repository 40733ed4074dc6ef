package io.concordkv.server.gateway;

/// A request that is no valid JSON, or does not fit its message. The text is that of etcd.
final class JsonException extends Exception {
  private static final long serialVersionUID = 1;

  JsonException(String message) {
    super(message, null, false, false);
  }
}

package io.concordkv.edge.gateway;

/// A request that is no valid JSON, or does not fit its message.
final class JsonException extends Exception {
  private static final long serialVersionUID = 1;

  private final boolean acceptedByEtcd;

  JsonException(String message) {
    this(message, false);
  }

  JsonException(String message, boolean acceptedByEtcd) {
    super(message, null, false, false);
    this.acceptedByEtcd = acceptedByEtcd;
  }

  /// Whether the request breaks only a rule that etcd does not have.
  boolean isAcceptedByEtcd() {
    return acceptedByEtcd;
  }
}

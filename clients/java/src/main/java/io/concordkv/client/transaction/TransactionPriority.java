package io.concordkv.client.transaction;

import io.concordkv.proto.v1.Priority;

/// The class of a transaction. Higher classes go first when transactions wait for the same keys,
/// and get more of an overloaded cluster. Every class makes progress.
public enum TransactionPriority {
  LOW(Priority.LOW),
  NORMAL(Priority.NORMAL),
  HIGH(Priority.HIGH);

  private final Priority message;

  TransactionPriority(Priority message) {
    this.message = message;
  }

  /// The value for requests of the service `Store`.
  public Priority message() {
    return message;
  }
}

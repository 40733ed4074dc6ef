package io.concordkv.embedded;

/// The concurrency control of a transaction. Transactions of both kinds can be open at once.
/// [Isolation] describes the guarantees of each.
public enum Control {
  /// The transaction takes no locks and never waits. Its commit fails if it conflicts with another
  /// one. Use it if transactions seldom need the same keys.
  OPTIMISTIC,

  /// The transaction locks each key before it writes it. Other writes to that key wait, including
  /// single writes and commits of optimistic transactions. Use it if many transactions need the
  /// same keys, or if the work is too expensive to repeat. Reads without a transaction and
  /// optimistic reads never wait.
  PESSIMISTIC
}

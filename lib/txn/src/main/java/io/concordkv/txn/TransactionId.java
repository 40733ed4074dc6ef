package io.concordkv.txn;

/// The identity of a transaction. Only the leader of `shard` in `term` can create it, so no other
/// node can ever commit it.
///
/// @param shard the shard of the coordinator
/// @param term the term of the coordinator's leadership
/// @param number grows with each transaction of this term; see [#hasSeveralWriters]
public record TransactionId(long shard, long term, long number) {
  /// Whether the transaction writes in more than one shard beside that of its coordinator. These
  /// must agree even if the coordinator is lost. Every message and intent has the id, so the id
  /// tells it: the number is even.
  public boolean hasSeveralWriters() {
    return number % 2 == 0;
  }

  @Override
  public String toString() {
    return shard + "." + term + "." + number;
  }
}

package io.concordkv.txn;

import java.util.List;

/// An entry in the log of a model shard. Only one of the fields counts.
final class ModelEntry {
  private static final TransactionEntry NONE = new TransactionEntry.Forget(List.of(), 0);

  /// The term of an empty entry with which a leader begins; 0: none.
  final long term;

  /// The key of a plain write; -1: none.
  final int put;

  final TransactionEntry step;

  /// Whether a quorum has it.
  boolean committed;

  private ModelEntry(long term, int put, TransactionEntry step) {
    this.term = term;
    this.put = put;
    this.step = step;
  }

  static ModelEntry begin(long term) {
    return new ModelEntry(term, -1, NONE);
  }

  static ModelEntry put(int key) {
    return new ModelEntry(0, key, NONE);
  }

  static ModelEntry step(TransactionEntry step) {
    return new ModelEntry(0, -1, step);
  }
}

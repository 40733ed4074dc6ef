package io.concordkv.sim.store;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.Control;
import io.concordkv.embedded.Isolation;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The reads and writes of one client in one transaction.
final class RecordedTransaction {
  final String name;
  final Isolation isolation;
  final Control control;
  final List<Read> reads = new ArrayList<>();
  final WriteBatch writes = new WriteBatch();

  /// Newest visible commit at the start of the transaction. `moment` is the newest visible commit
  /// after its first read, write or lock; -1 without one.
  final long began;

  long moment = -1;

  /// Number of its commit; 0 if it has none.
  long number;

  /// Whether the client received a successful response.
  boolean committed;

  /// @param before newest visible commit at the request
  /// @param after newest visible commit at the response
  /// @param writes number of the transaction's own changes before this read
  record Read(
      KeyRange range,
      List<Map.Entry<Bytes, Bytes>> found,
      boolean forUpdate,
      long before,
      long after,
      int writes) {}

  RecordedTransaction(String name, Isolation isolation, Control control, long began) {
    this.name = name;
    this.isolation = isolation;
    this.control = control;
    this.began = began;
  }

  void read(
      KeyRange range,
      List<Map.Entry<Bytes, Bytes>> found,
      boolean forUpdate,
      long before,
      long after) {
    reads.add(new Read(range, found, forUpdate, before, after, writes.changes().size()));
  }

  /// Returns the keys of `change` as a range.
  static KeyRange range(WriteBatch.Change change) {
    return switch (change) {
      case WriteBatch.Change.Single single -> only(single.key());
      case WriteBatch.Change.DeleteRange(var range) -> range;
    };
  }

  static KeyRange only(Bytes key) {
    return new KeyRange(key, key.successor());
  }

  @Override
  public String toString() {
    return "%s: %s %s, %d reads, %d changes, from %d on, number %d"
        .formatted(name, control, isolation, reads.size(), writes.changes().size(), began, number);
  }
}

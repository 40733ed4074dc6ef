package io.concordkv.txn;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.List;

/// The keys that a part of a transaction locks: compared keys shared, written keys exclusively.
record PartLocks(List<Span> shared, List<Span> exclusive) {
  static PartLocks of(Operation.GuardedCommit part) {
    var shared = part.compares().stream().map(Compare::span).toList();
    var exclusive = new ArrayList<Span>();
    for (var write : part.success()) {
      switch (write) {
        case Operation.Put put -> exclusive.add(Span.of(put.key()));
        case Operation.DeleteRange delete -> exclusive.add(delete.span());
        case Operation.Range range -> throw new IllegalArgumentException("a part reads: " + range);
        case Operation.GuardedCommit inner ->
            throw new IllegalArgumentException("a part has a commit: " + inner);
      }
    }
    return new PartLocks(shared, exclusive);
  }

  /// Whether two transactions cannot hold both at the same time.
  boolean excludes(PartLocks other) {
    return meet(exclusive, other.exclusive)
        || meet(exclusive, other.shared)
        || meet(shared, other.exclusive);
  }

  /// A key for messages to people.
  Bytes firstKey() {
    return (exclusive.isEmpty() ? shared : exclusive).getFirst().key();
  }

  private static boolean meet(List<Span> some, List<Span> others) {
    return some.stream().anyMatch(span -> others.stream().anyMatch(other -> meet(span, other)));
  }

  private static boolean meet(Span one, Span other) {
    return !one.isEmpty() && !other.isEmpty() && endsBehind(one, other) && endsBehind(other, one);
  }

  /// Whether `span` ends behind the begin of `other`.
  private static boolean endsBehind(Span span, Span other) {
    var end = span.upper();
    return end == null || end.compareTo(other.key()) > 0;
  }
}

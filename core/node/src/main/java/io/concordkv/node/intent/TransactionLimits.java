package io.concordkv.node.intent;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.index.SpanTree;
import io.concordkv.mvcc.store.MvccStore;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Limits of the part of a transaction in one shard, and of all its unfinished transactions. All
/// replicas decide alike, so the limits never change.
public final class TransactionLimits {
  /// Conditions and writes of a part.
  public static final int MAX_OPERATIONS = 1024;

  /// Existing keys in all ranges of a part.
  public static final int MAX_RANGE_KEYS = 10_000;

  /// Memory for the stored values that a part compares or copies.
  static final long MAX_LOADED_BYTES = 64 << 20;

  static final int MAX_INTENTS = 100_000;

  /// All pending writes and conditions of a shard. They stay in memory.
  static final long MAX_INTENT_BYTES = 64 << 20;

  private TransactionLimits() {}

  /// The error for an oversized part; null if it is allowed.
  public static @Nullable ErrorCode refusal(Operation.GuardedCommit part, MvccStore store) {
    if (part.compares().size() + part.success().size() > MAX_OPERATIONS) {
      return ErrorCode.TRANSACTION_TOO_LARGE;
    }
    if (putsTwice(part.success())) {
      return ErrorCode.DUPLICATE_KEY;
    }
    long keys = 0;
    for (var compare : part.compares()) {
      keys += compare.target() == Compare.Target.COUNT ? 0 : keys(compare.span(), store);
    }
    for (var write : part.success()) {
      keys += write instanceof Operation.DeleteRange delete ? keys(delete.span(), store) : 0;
    }
    return keys > MAX_RANGE_KEYS || store.footprint(part).changeBytes() > MAX_LOADED_BYTES
        ? ErrorCode.TRANSACTION_RANGE_TOO_LARGE
        : null;
  }

  /// Whether a key is put twice, or put and deleted. All writes of a part have the same revision.
  private static boolean putsTwice(List<Operation> writes) {
    if (writes.size() < 2) {
      return false;
    }
    var written = new SpanTree<Boolean>();
    for (var write : writes) {
      boolean puts = write instanceof Operation.Put;
      var span = IntentLocks.written(write);
      if (written.first(span, put -> puts || put) != null) {
        return true;
      }
      written.add(span, puts);
    }
    return false;
  }

  private static long keys(Span span, MvccStore store) {
    return span.single() ? 0 : store.count(span);
  }
}

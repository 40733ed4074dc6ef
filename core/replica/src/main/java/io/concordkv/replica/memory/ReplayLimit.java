package io.concordkv.replica.memory;

import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.env.Env;
import io.concordkv.storage.wal.WalRecord;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;

/// Limits the memory for reading the log at a start. The log can be larger than the heap, but most
/// of its commands are in the durable states already. Beyond the limit, those are not kept.
public final class ReplayLimit {
  private final LongUnaryOperator durableIndex;
  private final TreeMap<Long, Long> known = new TreeMap<>();

  /// The memory that is left for records. Once it is negative, applied commands are skipped.
  private long leftBytes;

  public ReplayLimit(Env env, LongUnaryOperator durableIndex) {
    this.durableIndex = durableIndex;
    leftBytes = env.fault("replica/skip-commands") ? 0 : env.memory().limitBytes(MemoryUse.LOG);
  }

  /// Counts `record`. Returns the index up to which its commands are not kept, or 0 if all are
  /// kept.
  public long skippedUpTo(WalRecord record) {
    leftBytes -= record.payload().length();
    return leftBytes >= 0 ? 0 : known.computeIfAbsent(record.group(), durableIndex::applyAsLong);
  }
}

package io.concordkv.txn;

import io.concordkv.base.Bytes;
import java.util.List;

/// A search for a cycle of waiting transactions over several shards. It follows the waits: from a
/// transaction to its gateway, and on to the shard in which that transaction waits.
///
/// @param waits the transactions so far. Each waits for the next one, and the last for `target`
/// @param gateway the gateway of `target`
/// @param steps the number of further waits that the search may follow
public record LockProbe(List<Wait> waits, TransactionRank target, long gateway, int steps) {
  public static final int MAX_STEPS = 32;

  /// @param key a key for which the transaction waits in `shard`
  public record Wait(TransactionRank rank, long shard, Bytes key) {}

  public LockProbe {
    waits = List.copyOf(waits);
  }
}

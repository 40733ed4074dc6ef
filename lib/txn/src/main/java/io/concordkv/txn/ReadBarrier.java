package io.concordkv.txn;

import io.concordkv.mvcc.Span;
import java.util.List;

/// A linearizable read that waits for pending writes on a replica of the shard.
///
/// While the barrier is in the queue of the leader, no later transaction locks keys of the read. So
/// the log gets a position at which no pending write meets the read. Every replica passes this
/// position, and the read runs there. Without a barrier, a stream of transactions could lock one
/// key of a large range after the other, and the read would never run.
///
/// @param rank the place of the read in the queue
/// @param index the last entry that the replica had applied when it sent the barrier
/// @param spans the keys of the read
public record ReadBarrier(TransactionRank rank, long index, List<Span> spans) {
  /// The time after which the leader forgets a barrier. The replica repeats it earlier if the read
  /// still waits.
  public static final long VALID_NANOS = 300_000_000;

  public ReadBarrier {
    spans = List.copyOf(spans);
  }
}

package io.concordkv.client.internal.transaction;

import io.concordkv.client.internal.thread.ClientTimer;
import io.concordkv.client.transaction.TransactionPriority;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.RangeResult;
import io.concordkv.proto.v1.TransactionRank;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The locks and the rank of a transaction, over all its runs. While it has locks, a thread tells
/// the cluster every second that it is alive.
final class ClientLocks implements AutoCloseable {
  private static final Duration HEARTBEAT = Duration.ofSeconds(1);

  /// Maximum number of keys that a repeated run locks at its start.
  private static final int MAX_EXPECTED = 1000;

  private final TransactionRoute calls;
  private final TransactionPriority priority;

  /// The rank of the transaction, or null while the cluster does not know it.
  private @Nullable TransactionRank rank;

  private volatile @Nullable Future<?> keeper;

  /// Guarded by this.
  private boolean ended;

  /// Whether a commit has ended the locks.
  private boolean committed;

  ClientLocks(TransactionRoute calls, TransactionPriority priority) {
    this.calls = calls;
    this.priority = priority;
  }

  /// Whether the transaction has asked for locks.
  boolean used() {
    return keeper != null;
  }

  /// Sends a commit with a new idempotency key, and returns whether it has succeeded.
  boolean commit(CommitRequest.Builder request) {
    request.setIdempotencyKey(StoreTransactions.newKey()).setPriority(priority.message());
    // The rank keeps the age of the transaction, which orders the queues for locks.
    if (rank != null) {
      request.setRank(rank);
    }
    var answer = used() ? calls.commit(request.build()) : calls.commitWithoutLocks(request.build());
    rank = answer.getRank();
    committed = answer.getCommitted();
    return committed;
  }

  /// Locks keys exclusively, or fails with the reason.
  ///
  /// @param reads keys to read under the locks
  /// @return the results of `reads`; empty if they are unknown
  List<RangeResult> lock(Collection<KeyRange> ranges, Collection<KeyRange> reads) {
    var request =
        LockRequest.newBuilder()
            .addAllRanges(ranges)
            .setExclusive(true)
            .addAllReads(reads)
            .setPriority(priority.message());
    if (rank != null) {
      request.setRank(rank);
    }
    var answer = calls.lock(request.build());
    rank = answer.getRank();
    if (keeper == null) {
      scheduleHeartbeat(rank);
    }
    return answer.getResultsCount() == reads.size() ? answer.getResultsList() : List.of();
  }

  /// Locks keys that the next run will probably write. A failure only means that other transactions
  /// may come first again.
  ///
  /// @param reads as for [#lock]
  List<RangeResult> expect(Collection<KeyRange> written, Collection<KeyRange> reads) {
    if (written.isEmpty() || written.size() + reads.size() > MAX_EXPECTED) {
      return List.of();
    }
    try {
      return lock(written, reads);
    } catch (RuntimeException failure) {
      if (!calls.isLockFailure(failure)) {
        throw failure;
      }
      return List.of();
    }
  }

  private synchronized void scheduleHeartbeat(TransactionRank kept) {
    if (!ended) {
      keeper = ClientTimer.CALLS.after(HEARTBEAT.toNanos(), TimeUnit.NANOSECONDS, () -> beat(kept));
    }
  }

  private void beat(TransactionRank kept) {
    try {
      calls.lock(LockRequest.newBuilder().setRank(kept).build());
    } catch (RuntimeException failure) {
      // The next one may arrive. Without any, the locks end, which is safe.
    }
    scheduleHeartbeat(kept);
  }

  /// Releases the locks at the end of the transaction.
  @Override
  public void close() {
    synchronized (this) {
      ended = true;
    }
    var heartbeat = keeper;
    if (heartbeat != null) {
      heartbeat.cancel(false);
      keeper = null;
      if (!committed && rank != null) {
        calls.release(rank);
      }
    }
  }
}

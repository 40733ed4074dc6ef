package io.concordkv.edge.wire;

import com.google.protobuf.CodedOutputStream;
import io.concordkv.base.Check;
import io.concordkv.base.budget.MemoryBudget;

/// Limits of one request.
///
/// @param requestBytes maximum size of a command in the log
/// @param txnOperations maximum length of each list of comparisons or operations in a transaction
/// @param quotaBytes storage quota that `Status` reports
/// @param keyBytes maximum stored size of a key
public record RequestLimits(int requestBytes, int txnOperations, long quotaBytes, long keyBytes) {
  public static final RequestLimits DEFAULT =
      new RequestLimits(1_572_864, 128, 2L << 30, Long.MAX_VALUE);

  /// Allowance of etcd for a message beyond the largest command.
  private static final int RECEIVE_OVERHEAD_BYTES = 512 * 1024;

  /// Size that a log entry of etcd adds to a request, without the length field: a header with an
  /// id, and a tag.
  private static final int ENTRY_OVERHEAD_BYTES = 15;

  /// Keys of the largest size that fit into the memory. A flush and a compaction hold over 100 at
  /// once.
  private static final int KEYS_IN_MEMORY = 512;

  public RequestLimits {
    Check.that(
        requestBytes > 0 && requestBytes < (1 << 30),
        "requestBytes must be positive and below 1 GiB");
    Check.that(txnOperations > 0, "txnOperations must be positive");
  }

  /// These limits for a node with the budget `memory`.
  public RequestLimits within(MemoryBudget memory) {
    return new RequestLimits(
        requestBytes,
        txnOperations,
        quotaBytes,
        Math.min(keyBytes, memory.totalBytes() / KEYS_IN_MEMORY));
  }

  /// Maximum size of a received message.
  public int receiveBytes() {
    return requestBytes + RECEIVE_OVERHEAD_BYTES;
  }

  /// Whether a request of `bytes` on the wire is too large for the log.
  public boolean exceededBy(int bytes) {
    return bytes + ENTRY_OVERHEAD_BYTES + CodedOutputStream.computeUInt32SizeNoTag(bytes)
        > requestBytes;
  }
}

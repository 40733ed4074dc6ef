package io.concordkv.server.wire;

import com.google.protobuf.CodedOutputStream;
import io.concordkv.base.Check;

/// Limits of one request.
///
/// @param requestBytes maximum size of a command in the log
/// @param txnOperations maximum length of each list of comparisons or operations in a transaction
/// @param quotaBytes storage quota that `Status` reports
public record RequestLimits(int requestBytes, int txnOperations, long quotaBytes) {
  public static final RequestLimits DEFAULT = new RequestLimits(1_572_864, 128, 2L << 30);

  /// Allowance of etcd for a message beyond the largest command.
  private static final int RECEIVE_OVERHEAD_BYTES = 512 * 1024;

  /// Size that a log entry of etcd adds to a request, without the length field: a header with an
  /// id, and a tag.
  private static final int ENTRY_OVERHEAD_BYTES = 15;

  public RequestLimits {
    Check.that(
        requestBytes > 0 && requestBytes < (1 << 30),
        "requestBytes must be positive and below 1 GiB");
    Check.that(txnOperations > 0, "txnOperations must be positive");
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

package io.concordkv.member.process;

import io.concordkv.node.api.NodeConfig;

/// The maximum size of a request: `--max-request-bytes`, bounded by the limit of all members and by
/// the memory of this process.
///
/// @param bytes the limit
/// @param problem why the limit is lower than the flag; empty if it is not
record RequestLimit(int bytes, String problem) {
  /// Share of the heap for one request. A leader holds up to seven copies of it: the message, the
  /// command, its frame, its log record, and its pair in the engine.
  private static final int HEAP_SHARE = 8;

  /// Explains why the limit of operations is lower than `--max-txn-ops`; empty if it is not.
  static String operationsProblem(int flag) {
    return flag <= NodeConfig.MAX_TXN_OPERATIONS
        ? ""
        : "--max-txn-ops is %d, but transactions with more than %d operations are rejected: a larger one would block every member while it is applied"
            .formatted(flag, NodeConfig.MAX_TXN_OPERATIONS);
  }

  /// @param flag `--max-request-bytes`
  /// @param usual minimum limit, which every heap must support
  /// @param heapBytes maximum size of the heap
  static RequestLimit of(int flag, int usual, long heapBytes) {
    long held = Math.max(usual, heapBytes / HEAP_SHARE);
    int limit = (int) Math.min(flag, Math.min(NodeConfig.MAX_REQUEST_BYTES, held));
    if (limit == flag) {
      return new RequestLimit(limit, "");
    }
    var why =
        limit == NodeConfig.MAX_REQUEST_BYTES
            ? "this is the maximum for any member"
            : "the heap of %d bytes is too small for larger ones. For more memory, set CONCORD_SERVER_JAVA_OPTS=-Xmx..."
                .formatted(heapBytes);
    return new RequestLimit(
        limit,
        "--max-request-bytes is %d, but requests above %d bytes are rejected: %s"
            .formatted(flag, limit, why));
  }
}

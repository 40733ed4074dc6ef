package io.concordkv.edge.wire;

import com.google.protobuf.ByteString;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.util.List;

/// Validates requests as etcd does before it reads its data, in the same order. Each check throws a
/// [ConcordException].
public final class RequestChecks {
  private RequestChecks() {}

  public static void check(RangeRequest request) {
    if (request.getKey().isEmpty()) {
      throw new ConcordException(ErrorCode.KEY_EMPTY);
    }
    if (request.getSortOrder() == RangeRequest.SortOrder.UNRECOGNIZED
        || request.getSortTarget() == RangeRequest.SortTarget.UNRECOGNIZED) {
      throw new ConcordException(ErrorCode.INVALID_SORT_OPTION);
    }
  }

  /// @param keyBytes [RequestLimits#keyBytes]
  public static void check(PutRequest request, long keyBytes) {
    if (request.getKey().isEmpty()) {
      throw new ConcordException(ErrorCode.KEY_EMPTY);
    }
    if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
      throw new ConcordException(ErrorCode.VALUE_PROVIDED);
    }
    if (request.getIgnoreLease() && request.getLease() != 0) {
      throw new ConcordException(ErrorCode.LEASE_PROVIDED);
    }
    long stored = storedBytes(request.getKey(), keyBytes);
    if (stored > keyBytes) {
      throw new ConcordException(
          ErrorCode.MEMORY_LIMIT,
          ("%s: the limit for the length of a key is %d bytes, but the key takes %d. Use a shorter"
                  + " one, or give the member more memory with CONCORD_SERVER_JAVA_OPTS=-Xmx...")
              .formatted(ErrorCode.MEMORY_LIMIT.message(), keyBytes, stored));
    }
  }

  /// A stored key has two bytes for each zero. They are counted only if they can exceed the limit.
  private static long storedBytes(ByteString key, long keyBytes) {
    long bytes = key.size();
    if (2 * bytes > keyBytes) {
      for (var each = key.iterator(); each.hasNext(); ) {
        bytes += each.nextByte() == 0 ? 1 : 0;
      }
    }
    return bytes;
  }

  public static void check(DeleteRangeRequest request) {
    if (request.getKey().isEmpty()) {
      throw new ConcordException(ErrorCode.KEY_EMPTY);
    }
  }

  /// `operations` limits each list of the outermost level. An inner level may use what remains
  /// after the longest list of the level around it. This rule alone would let the total grow with
  /// each level. So the total of all operations and comparisons is bounded too, each counted once
  /// per enclosing transaction.
  public static void check(TxnRequest request, int operations, long keyBytes) {
    if (checkLists(request, operations, keyBytes, 1) > NodeConfig.MAX_TXN_OPERATIONS) {
      throw new ConcordException(ErrorCode.TOO_MANY_OPERATIONS);
    }
    PutOnce.check(request);
  }

  /// Returns the number of comparisons and operations, each multiplied by its depth.
  private static long checkLists(TxnRequest request, int budget, long keyBytes, int depth) {
    int longest =
        Math.max(
            request.getCompareCount(),
            Math.max(request.getSuccessCount(), request.getFailureCount()));
    if (longest > budget || depth > NetworkLimits.TXN_DEPTH) {
      throw new ConcordException(ErrorCode.TOO_MANY_OPERATIONS);
    }
    for (var compare : request.getCompareList()) {
      if (compare.getKey().isEmpty()) {
        throw new ConcordException(ErrorCode.KEY_EMPTY);
      }
    }
    return (long) depth * request.getCompareCount()
        + checkOperations(request.getSuccessList(), budget - longest, keyBytes, depth)
        + checkOperations(request.getFailureList(), budget - longest, keyBytes, depth);
  }

  private static long checkOperations(
      List<RequestOp> operations, int budget, long keyBytes, int depth) {
    long count = (long) depth * operations.size();
    for (var operation : operations) {
      switch (operation.getRequestCase()) {
        case REQUEST_RANGE -> check(operation.getRequestRange());
        case REQUEST_PUT -> check(operation.getRequestPut(), keyBytes);
        case REQUEST_DELETE_RANGE -> check(operation.getRequestDeleteRange());
        case REQUEST_TXN ->
            count += checkLists(operation.getRequestTxn(), budget, keyBytes, depth + 1);
        case REQUEST_NOT_SET -> throw new ConcordException(ErrorCode.KEY_NOT_FOUND);
      }
    }
    return count;
  }
}

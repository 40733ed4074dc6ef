package io.concordkv.edge.wire;

import com.google.protobuf.ByteString;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Checks that a transaction puts each key at most once and does not delete a key that it puts.
///
/// Only one branch of an inner transaction runs, so both branches may put the same key. A put
/// conflicts with deletions in its own list, in the enclosing lists, and in inner transactions
/// before it.
///
/// The cost grows with the number of operations, each counted once per enclosing transaction.
final class PutOnce {
  /// Minimum number of operations that can conflict.
  private static final int FEWEST = 2;

  private final Set<ByteString> puts = new HashSet<>();
  private final DeletedKeys deletions = new DeletedKeys();

  private PutOnce() {}

  static void check(TxnRequest request) {
    check(request.getSuccessList());
    check(request.getFailureList());
  }

  private static void check(List<RequestOp> operations) {
    if (operations.size() >= FEWEST || operations.stream().anyMatch(RequestOp::hasRequestTxn)) {
      of(operations);
    }
  }

  private static PutOnce of(List<RequestOp> operations) {
    var here = new PutOnce();
    for (var operation : operations) {
      if (operation.hasRequestDeleteRange()) {
        here.deletions.add(operation.getRequestDeleteRange());
      }
    }
    for (var operation : operations) {
      if (operation.hasRequestTxn()) {
        here.takeIn(operation.getRequestTxn());
      }
    }
    for (var operation : operations) {
      if (operation.hasRequestPut()) {
        here.put(operation.getRequestPut().getKey());
      }
    }
    return here;
  }

  private void takeIn(TxnRequest inner) {
    var success = of(inner.getSuccessList());
    var failure = of(inner.getFailureList());
    success.puts.forEach(this::put);
    for (var key : failure.puts) {
      if (success.puts.contains(key)) {
        refuseDeleted(key);
      } else {
        put(key);
      }
    }
    deletions.addAll(success.deletions);
    deletions.addAll(failure.deletions);
  }

  private void put(ByteString key) {
    refuseDeleted(key);
    if (!puts.add(key)) {
      throw new ConcordException(ErrorCode.DUPLICATE_KEY);
    }
  }

  private void refuseDeleted(ByteString key) {
    if (deletions.contains(key)) {
      throw new ConcordException(ErrorCode.DUPLICATE_KEY);
    }
  }
}

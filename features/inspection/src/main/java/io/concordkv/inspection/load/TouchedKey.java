package io.concordkv.inspection.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.List;

/// A key or a range that a request reads or writes.
///
/// @param end empty for a single key
record TouchedKey(ByteString key, ByteString end, boolean write) {
  private static final int MAX_BYTES = 256;

  /// The keys of a request of the service `KV`; none for other messages.
  ///
  /// @param succeeded selects the branch of a transaction. Its comparisons count if that is empty.
  static List<TouchedKey> of(Message request, boolean succeeded) {
    var keys = new ArrayList<TouchedKey>();
    add(keys, request, succeeded);
    return keys;
  }

  private static void add(List<TouchedKey> keys, Message request, boolean succeeded) {
    switch (request) {
      case RangeRequest get -> keys.add(new TouchedKey(get.getKey(), get.getRangeEnd(), false));
      case PutRequest put -> keys.add(new TouchedKey(put.getKey(), ByteString.EMPTY, true));
      case DeleteRangeRequest del ->
          keys.add(new TouchedKey(del.getKey(), del.getRangeEnd(), true));
      case TxnRequest txn -> {
        var branch = succeeded ? txn.getSuccessList() : txn.getFailureList();
        branch.forEach(operation -> add(keys, request(operation), true));
        if (branch.isEmpty()) {
          txn.getCompareList()
              .forEach(each -> keys.add(new TouchedKey(each.getKey(), each.getRangeEnd(), false)));
        }
      }
      default -> {}
    }
  }

  private static Message request(RequestOp operation) {
    return switch (operation.getRequestCase()) {
      case REQUEST_RANGE -> operation.getRequestRange();
      case REQUEST_PUT -> operation.getRequestPut();
      case REQUEST_DELETE_RANGE -> operation.getRequestDeleteRange();
      case REQUEST_TXN -> operation.getRequestTxn();
      case REQUEST_NOT_SET -> operation;
    };
  }

  /// A copy of the first 256 bytes. The original may share its array with the whole request.
  static ByteString shortCopy(ByteString key) {
    return ByteString.copyFrom(key.substring(0, Math.min(key.size(), MAX_BYTES)).toByteArray());
  }
}

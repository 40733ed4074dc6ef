package io.concordkv.edge.sharded;

import com.google.protobuf.ByteString;
import io.concordkv.edge.wire.BrowseMessages;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.edge.wire.KvRequests;
import io.concordkv.edge.wire.WatchMessages;
import io.concordkv.mvcc.Span;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.v1.KeyHistoryRequest;
import io.concordkv.proto.v1.ListKeysRequest;
import io.concordkv.proto.v1.ScanUsageRequest;
import java.util.ArrayList;
import java.util.List;

/// Finds the keys and ranges in requests of etcd.
public final class RequestSpans {
  private final List<Span> spans = new ArrayList<>();

  private RequestSpans() {}

  /// Returns the keys and ranges of a request; none for requests without keys.
  public static List<Span> of(Object request) {
    var found = new RequestSpans();
    found.add(request);
    return found.spans;
  }

  private void add(Object request) {
    switch (request) {
      case PutRequest put -> add(put.getKey(), ByteString.EMPTY);
      case RangeRequest range -> add(range.getKey(), range.getRangeEnd());
      case DeleteRangeRequest delete -> add(delete.getKey(), delete.getRangeEnd());
      case ListKeysRequest listing -> spans.add(BrowseMessages.span(listing));
      case KeyHistoryRequest history -> add(history.getKey(), ByteString.EMPTY);
      case ScanUsageRequest usage -> spans.add(Span.prefix(ByteStrings.of(usage.getPrefix())));
      case TxnRequest txn -> {
        txn.getCompareList().forEach(each -> add(each.getKey(), each.getRangeEnd()));
        txn.getSuccessList().forEach(this::addOperation);
        txn.getFailureList().forEach(this::addOperation);
      }
      case WatchRequest watch when watch.hasCreateRequest() ->
          spans.add(WatchMessages.create(watch.getCreateRequest()).span());
      default -> {
        // It has no keys.
      }
    }
  }

  private void addOperation(RequestOp operation) {
    switch (operation.getRequestCase()) {
      case REQUEST_PUT -> add(operation.getRequestPut());
      case REQUEST_RANGE -> add(operation.getRequestRange());
      case REQUEST_DELETE_RANGE -> add(operation.getRequestDeleteRange());
      case REQUEST_TXN -> add(operation.getRequestTxn());
      case REQUEST_NOT_SET -> {
        // The check of the request refuses it.
      }
    }
  }

  private void add(ByteString key, ByteString end) {
    spans.add(KvRequests.span(key, end));
  }
}

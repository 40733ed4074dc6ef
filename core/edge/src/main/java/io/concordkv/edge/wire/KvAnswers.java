package io.concordkv.edge.wire;

import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Result;
import io.concordkv.proto.etcdserverpb.DeleteRangeResponse;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.ResponseOp;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import java.util.List;

/// Converts results of the node to the messages of the `KV` service.
public final class KvAnswers {
  /// Size from which a separate thread encodes a response.
  private static final int LARGE_BYTES = 1 << 20;

  private static final int LARGE_PAIRS = 1000;

  private KvAnswers() {}

  /// Whether encoding the message would block the node for too long.
  public static boolean isLarge(Result result) {
    return switch (result) {
      case Result.Ranged ranged -> isLarge(ranged.pairs());
      case Result.Deleted deleted -> isLarge(deleted.previous());
      case Result.Committed committed ->
          committed.results().size() > LARGE_PAIRS
              || committed.results().stream().anyMatch(KvAnswers::isLarge);
      case Result.PutDone _, Result.Compacted _, Result.Granted _, Result.Revoked _ -> false;
    };
  }

  private static boolean isLarge(List<KeyValue> pairs) {
    if (pairs.size() > LARGE_PAIRS) {
      return true;
    }
    long bytes = 0;
    for (var pair : pairs) {
      bytes += pair.value().length();
    }
    return bytes > LARGE_BYTES;
  }

  public static RangeResponse range(ResponseHeader header, Result.Ranged result) {
    var response =
        RangeResponse.newBuilder()
            .setHeader(header)
            .setMore(result.more())
            .setCount(result.count());
    for (var pair : result.pairs()) {
      response.addKvs(pair(pair));
    }
    return response.build();
  }

  public static PutResponse put(ResponseHeader header, Result.PutDone result) {
    var response = PutResponse.newBuilder().setHeader(header);
    if (result.previous() != null) {
      response.setPrevKv(pair(result.previous()));
    }
    return response.build();
  }

  public static DeleteRangeResponse delete(ResponseHeader header, Result.Deleted result) {
    var response = DeleteRangeResponse.newBuilder().setHeader(header).setDeleted(result.count());
    for (var pair : result.previous()) {
      response.addPrevKvs(pair(pair));
    }
    return response.build();
  }

  public static TxnResponse txn(ResponseHeader header, Result.Committed result) {
    var response = TxnResponse.newBuilder().setHeader(header).setSucceeded(result.succeeded());
    for (var inner : result.results()) {
      response.addResponses(inner(inner));
    }
    return response.build();
  }

  public static io.concordkv.proto.mvccpb.KeyValue pair(KeyValue pair) {
    return io.concordkv.proto.mvccpb.KeyValue.newBuilder()
        .setKey(ByteStrings.of(pair.key()))
        .setCreateRevision(pair.createRevision())
        .setModRevision(pair.modRevision())
        .setVersion(pair.version())
        .setValue(ByteStrings.of(pair.value()))
        .setLease(pair.lease())
        .build();
  }

  /// The headers of operations in a transaction have only a revision. The header of an inner
  /// transaction is empty.
  private static ResponseOp inner(Result result) {
    var response = ResponseOp.newBuilder();
    var header = AnswerHeaders.inner(result.revision());
    switch (result) {
      case Result.Ranged ranged -> response.setResponseRange(range(header, ranged));
      case Result.PutDone put -> response.setResponsePut(put(header, put));
      case Result.Deleted deleted -> response.setResponseDeleteRange(delete(header, deleted));
      case Result.Committed committed ->
          response.setResponseTxn(txn(ResponseHeader.getDefaultInstance(), committed));
      case Result.Compacted _, Result.Granted _, Result.Revoked _ ->
          throw new IllegalArgumentException("not an operation of a transaction");
    }
    return response.build();
  }
}

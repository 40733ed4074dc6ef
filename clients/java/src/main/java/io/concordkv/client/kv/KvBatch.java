package io.concordkv.client.kv;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;

/// Operations that the cluster executes together in one transaction, or not at all.
///
/// With conditions, the batch has two lists of operations. If all conditions hold, the cluster
/// executes those before [#otherwise], else those after it. By default, a server accepts 128
/// conditions and 128 operations in each list. A batch cannot write a key twice. It is not
/// thread-safe.
public final class KvBatch {
  private final TxnRequest.Builder request = TxnRequest.newBuilder();
  private boolean otherwise;

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /// The key has this value.
  public KvBatch ifValue(ByteString key, ByteString value) {
    return ifTrue(
        Compare.newBuilder()
            .setKey(key)
            .setTarget(Compare.CompareTarget.VALUE)
            .setValue(value)
            .build());
  }

  public KvBatch ifValue(String key, String value) {
    return ifValue(bytes(key), bytes(value));
  }

  /// The key was last changed at this revision, which reads return.
  ///
  /// @param modRevision 0: the key does not exist
  public KvBatch ifRevision(ByteString key, long modRevision) {
    return ifTrue(
        Compare.newBuilder()
            .setKey(key)
            .setTarget(Compare.CompareTarget.MOD)
            .setModRevision(modRevision)
            .build());
  }

  public KvBatch ifRevision(String key, long modRevision) {
    return ifRevision(bytes(key), modRevision);
  }

  /// The key does not exist.
  public KvBatch ifAbsent(String key) {
    return ifRevision(key, 0);
  }

  public KvBatch ifPresent(String key) {
    return ifTrue(
        Compare.newBuilder()
            .setKey(bytes(key))
            .setTarget(Compare.CompareTarget.CREATE)
            .setResult(Compare.CompareResult.GREATER)
            .setCreateRevision(0)
            .build());
  }

  /// Adds any condition.
  public KvBatch ifTrue(Compare condition) {
    request.addCompare(condition);
    return this;
  }

  /// Starts the list of operations for the case that a condition does not hold.
  public KvBatch otherwise() {
    otherwise = true;
    return this;
  }

  public KvBatch put(ByteString key, ByteString value) {
    return put(key, value, 0);
  }

  /// @param lease the pair is deleted with this lease; 0: none
  public KvBatch put(ByteString key, ByteString value, long lease) {
    var put = PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease);
    return add(RequestOp.newBuilder().setRequestPut(put).build());
  }

  public KvBatch put(String key, String value) {
    return put(bytes(key), bytes(value));
  }

  public KvBatch delete(ByteString key) {
    var delete = DeleteRangeRequest.newBuilder().setKey(key);
    return add(RequestOp.newBuilder().setRequestDeleteRange(delete).build());
  }

  public KvBatch delete(String key) {
    return delete(bytes(key));
  }

  public KvBatch deletePrefix(String prefix) {
    var range = PrefixRange.of(prefix);
    var delete = DeleteRangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
    return add(RequestOp.newBuilder().setRequestDeleteRange(delete).build());
  }

  public KvBatch get(ByteString key) {
    return add(
        RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)).build());
  }

  public KvBatch get(String key) {
    return get(bytes(key));
  }

  /// Adds any operation, also a nested transaction.
  public KvBatch add(RequestOp operation) {
    if (otherwise) {
      request.addFailure(operation);
    } else {
      request.addSuccess(operation);
    }
    return this;
  }

  /// Returns the message for the cluster.
  public TxnRequest request() {
    return request.build();
  }
}

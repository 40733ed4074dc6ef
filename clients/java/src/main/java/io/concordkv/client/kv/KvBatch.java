package io.concordkv.client.kv;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.text.Utf8Text;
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

  /// Creates a batch without conditions or operations.
  public KvBatch() {}

  private static ByteString bytes(String text) {
    return Utf8Text.encode(text);
  }

  /// Adds the condition that the key exists and has this value.
  public KvBatch ifValue(ByteString key, ByteString value) {
    return ifTrue(
        Compare.newBuilder()
            .setKey(key)
            .setTarget(Compare.CompareTarget.VALUE)
            .setValue(value)
            .build());
  }

  /// Adds the condition that the key exists and has this value. The strings are encoded as UTF-8.
  public KvBatch ifValue(String key, String value) {
    return ifValue(bytes(key), bytes(value));
  }

  /// Adds the condition that the key was last modified at this revision.
  ///
  /// @param modRevision the value from an earlier read, or 0 to require that the key does not exist
  public KvBatch ifRevision(ByteString key, long modRevision) {
    return ifTrue(
        Compare.newBuilder()
            .setKey(key)
            .setTarget(Compare.CompareTarget.MOD)
            .setModRevision(modRevision)
            .build());
  }

  /// Adds the condition that a UTF-8 key was [last modified][#ifRevision(ByteString, long)] at this
  /// revision.
  public KvBatch ifRevision(String key, long modRevision) {
    return ifRevision(bytes(key), modRevision);
  }

  /// Adds the condition that the key does not exist.
  public KvBatch ifAbsent(String key) {
    return ifRevision(key, 0);
  }

  /// Adds the condition that the key exists, with any value.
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

  /// Adds a write that creates or replaces a key, without a lease.
  public KvBatch put(ByteString key, ByteString value) {
    return put(key, value, 0);
  }

  /// Adds a write that creates or replaces a key.
  ///
  /// @param lease the ID of the lease whose end deletes the key, or 0 for none
  public KvBatch put(ByteString key, ByteString value, long lease) {
    var put = PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease);
    return add(RequestOp.newBuilder().setRequestPut(put).build());
  }

  /// Adds a write that creates or replaces a key, without a lease. The strings are encoded as
  /// UTF-8.
  public KvBatch put(String key, String value) {
    return put(bytes(key), bytes(value));
  }

  /// Adds the deletion of a key. A missing key is not an error.
  public KvBatch delete(ByteString key) {
    var delete = DeleteRangeRequest.newBuilder().setKey(key);
    return add(RequestOp.newBuilder().setRequestDeleteRange(delete).build());
  }

  /// Adds the deletion of a UTF-8 key. A missing key is not an error.
  public KvBatch delete(String key) {
    return delete(bytes(key));
  }

  /// Adds the deletion of all keys that begin with `prefix`. An empty prefix deletes every key.
  public KvBatch deletePrefix(String prefix) {
    var range = PrefixRange.of(prefix);
    var delete = DeleteRangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
    return add(RequestOp.newBuilder().setRequestDeleteRange(delete).build());
  }

  /// Adds a read, which sees the earlier writes of the batch. The response lists results in the
  /// order of the operations.
  public KvBatch get(ByteString key) {
    return add(
        RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)).build());
  }

  /// Adds a read of a UTF-8 key, which sees the earlier writes of the batch.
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

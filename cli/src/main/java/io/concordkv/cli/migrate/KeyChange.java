package io.concordkv.cli.migrate;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import org.jspecify.annotations.Nullable;

/// A write to one key of the target.
///
/// @param value the new value, or null if the key is deleted
/// @param lease the key's lease, or 0 if it has none
record KeyChange(ByteString key, @Nullable ByteString value, long lease) {
  /// Size of the other fields of a message, with a margin.
  private static final int OVERHEAD_BYTES = 32;

  long bytes() {
    return (long) OVERHEAD_BYTES + key.size() + (value == null ? 0 : value.size());
  }

  RequestOp operation() {
    return value == null
        ? RequestOp.newBuilder()
            .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
            .build()
        : RequestOp.newBuilder()
            .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease))
            .build();
  }
}

package io.concordkv.edge.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.wire.ErrorStatuses;
import io.grpc.Metadata;
import io.grpc.StatusException;

/// The keyspace that has the keys of locks and elections. Internal. Any thread may call it.
public interface CoordinatedKeyspace {
  /// Returns the methods that currently serve the keyspace, and adapts `headers` to them. Blocks.
  LocalMethods methods(Metadata headers) throws StatusException;

  /// Fails if the keyspace cannot keep the keys under `name` in one order.
  default void checkName(ByteString name) throws StatusException {}

  /// Deletes `key` if its last change was at `revision`, without checking permissions. Blocks.
  default void deleteAsCluster(ByteString key, long revision) throws StatusException {
    throw ErrorStatuses.of(ErrorCode.PERMISSION_DENIED).asException();
  }

  /// Whether this member stops, so that no request is worth repeating.
  default boolean isStopping() {
    return false;
  }
}

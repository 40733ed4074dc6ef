package io.concordkv.edge.call;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.concordkv.proto.v1.SlowRequest;
import org.jspecify.annotations.Nullable;

/// Learns of the ends of unary calls, on the thread that ends them. It must not block. A `name` is
/// that of a keyspace, or of a shard of a sharded keyspace.
public interface CallObserver {
  CallObserver NONE = new CallObserver() {};

  /// @param call without its keys and its member
  /// @param request null if no report may contain any of it
  default void slow(String name, SlowRequest.Builder call, @Nullable Message request) {}

  /// A replica has responded to a call, or a commit has ended. This is on the path of each put.
  default void answered(String name, Message request, MessageLite answer) {}
}

package io.concordkv.edge.trace;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import org.jspecify.annotations.Nullable;

/// Starts the spans of calls. Any thread may call it, and it never blocks.
public interface CallTracer {
  CallTracer OFF = (_, _, _) -> null;

  /// Returns the span of a call that starts now; null if the call is not sampled.
  ///
  /// @param keyspace the name of the keyspace or shard that serves the call
  @Nullable CallSpan start(String keyspace, ServerCall<?, ?> call, Metadata headers);
}

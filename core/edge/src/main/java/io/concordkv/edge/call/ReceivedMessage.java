package io.concordkv.edge.call;

import io.grpc.Status;

/// A received message, or the reason to end the call immediately.
public sealed interface ReceivedMessage<Q> {
  /// @param bytes size on the wire
  /// @param memoryBytes estimated size in the heap, which the service must reserve; 0 if the
  ///   transport holds it for the whole call
  record Message<Q>(Q value, int bytes, long memoryBytes) implements ReceivedMessage<Q> {}

  record Refused<Q>(Status why) implements ReceivedMessage<Q> {}
}

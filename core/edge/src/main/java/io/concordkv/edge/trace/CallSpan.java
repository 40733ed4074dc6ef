package io.concordkv.edge.trace;

import io.concordkv.node.api.RequestDelay;
import io.grpc.Metadata;
import io.grpc.Status;

/// The span of one call. Any thread may call it, and it never blocks.
public interface CallSpan {
  /// The headers of the call with this span as the parent, for the calls that it causes.
  Metadata headers();

  /// Adds a step that has ended. Steps that are reported together are in the order of their times.
  void delayed(RequestDelay step, long nanos);

  /// Ends the span. Later calls have no effect.
  void end(Status.Code status);
}

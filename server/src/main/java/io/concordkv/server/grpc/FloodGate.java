package io.concordkv.server.grpc;

import io.concordkv.edge.keyspace.RequestProxy;
import io.concordkv.edge.keyspace.SelectedKeyspace;
import io.concordkv.edge.memory.LimitTrailer;
import io.concordkv.node.admission.FairAdmission;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Rejects the large requests of a flooding connection before they are parsed, since parsing alone
/// can saturate a member. On the thread of the connection.
///
/// The gate closes briefly when admission reports [FairAdmission#CONNECTION_BACKLOG], and only for
/// calls with the same method and target. The connection's queued calls outlast that time.
final class FloodGate {
  private static final long CLOSED_NANOS = 100_000_000;

  /// Smaller requests are cheap to parse, and may be releases.
  private static final int LARGE_BYTES = 1 << 10;

  private record Target(
      String method,
      @Nullable String authority,
      @Nullable String keyspace,
      @Nullable String shard) {
    static Target of(ServerCall<?, ?> call, Metadata headers) {
      return new Target(
          call.getMethodDescriptor().getFullMethodName(),
          call.getAuthority(),
          SelectedKeyspace.keyspace(headers),
          SelectedKeyspace.shard(headers));
    }
  }

  private final LongSupplier nanos;
  private @Nullable Target closed;
  private Status reason = Status.OK;
  private long openNanos;

  FloodGate(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /// Notes the outcome of a call that the gate has let pass. The connection of a forwarding member
  /// has many clients, so its gate stays open.
  void observe(ServerCall<?, ?> call, Metadata headers, Status outcome) {
    if (FairAdmission.CONNECTION_BACKLOG.equals(LimitTrailer.of(outcome))
        && !RequestProxy.isPassed(headers)) {
      closed = Target.of(call, headers);
      reason = outcome;
      openNanos = nanos.getAsLong() + CLOSED_NANOS;
    }
  }

  /// Returns the status for a request of `bytes`, or null if it may pass.
  @Nullable Status refusal(ServerCall<?, ?> call, Metadata headers, int bytes) {
    if (closed != null && nanos.getAsLong() - openNanos >= 0) {
      closed = null;
    }
    return closed != null && bytes >= LARGE_BYTES && closed.equals(Target.of(call, headers))
        ? reason
        : null;
  }
}

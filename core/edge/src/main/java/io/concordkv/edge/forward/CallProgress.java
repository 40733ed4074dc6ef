package io.concordkv.edge.forward;

import io.concordkv.base.ErrorCode;
import io.concordkv.tls.context.RefusalLog;
import io.concordkv.tls.context.TlsFailure;
import io.grpc.Attributes;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import org.slf4j.LoggerFactory;

/// Records how far a call to another member has come.
final class CallProgress extends ClientStreamTracer.Factory {
  private static final RefusalLog LOG =
      new RefusalLog(LoggerFactory.getLogger(CallProgress.class)::warn);

  /// Whether the call has been written to a connection.
  private volatile boolean sent;

  /// Whether the other member has sent anything for the call.
  private volatile boolean responded;

  /// Whether a connection has taken the call. Otherwise it has no effect.
  boolean sent() {
    return sent;
  }

  /// Whether the status of the call comes from the other member.
  boolean responded() {
    return responded;
  }

  /// Returns the status for the client. If the call was not sent, for example after a failed TLS
  /// handshake, the status says so, and the reason is logged. A sent call without a status of the
  /// other member is `UNAVAILABLE` with a cause, which marks a lost connection.
  Status explain(Status failure, String address) {
    var code = failure.getCode();
    if (responded || code == Status.Code.CANCELLED || code == Status.Code.DEADLINE_EXCEEDED) {
      return failure;
    } else if (sent) {
      // gRPC makes up a status from the code of RST_STREAM or GOAWAY, which can look like a
      // refusal.
      return Status.UNAVAILABLE
          .withDescription(failure.getDescription())
          .withCause(failure.asException());
    }
    var cause = failure.getCause();
    var reason = cause == null ? failure.getDescription() : TlsFailure.reason(cause);
    LOG.report("cannot forward calls to member=%s reason=\"%s\"".formatted(address, reason));
    return Status.UNAVAILABLE.withDescription(
        "%s: the call was not sent, because this member cannot connect to the member at %s: %s"
            .formatted(ErrorCode.NO_REPLICA_HERE.message(), address, reason));
  }

  @Override
  public ClientStreamTracer newClientStreamTracer(
      ClientStreamTracer.StreamInfo info, Metadata headers) {
    return new ClientStreamTracer() {
      @Override
      public void streamCreated(Attributes connection, Metadata sending) {
        sent = true;
      }

      @Override
      public void inboundTrailers(Metadata trailers) {
        responded = true;
      }
    };
  }
}

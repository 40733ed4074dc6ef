package io.concordkv.server.keyspace;

import io.concordkv.base.ErrorCode;
import io.concordkv.tls.RefusalLog;
import io.concordkv.tls.TlsFailure;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ClientStreamTracer;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import org.slf4j.LoggerFactory;

/// Reports the calls to another member that no connection has taken, for example after a failed TLS
/// handshake. They have no effect, so clients may send them to another member.
final class UnsentCalls implements ClientInterceptor {
  private static final UnsentCalls ONLY = new UnsentCalls();
  private static final RefusalLog LOG =
      new RefusalLog(LoggerFactory.getLogger(UnsentCalls.class)::warn);

  private UnsentCalls() {}

  /// Returns `channel` with calls whose status says that they were not sent, and why.
  static Channel explained(Channel channel) {
    return ClientInterceptors.intercept(channel, ONLY);
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    var departure = new Departure();
    return new SimpleForwardingClientCall<>(
        next.newCall(method, options.withStreamTracerFactory(departure))) {
      @Override
      public void start(Listener<A> answers, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(answers) {
              @Override
              public void onClose(Status status, Metadata trailers) {
                super.onClose(
                    departure.sent ? status : notSent(status, next.authority()), trailers);
              }
            },
            headers);
      }
    };
  }

  private static Status notSent(Status failure, String member) {
    var code = failure.getCode();
    if (code == Status.Code.CANCELLED || code == Status.Code.DEADLINE_EXCEEDED) {
      return failure;
    }
    var cause = failure.getCause();
    var reason = cause == null ? failure.getDescription() : TlsFailure.reason(cause);
    LOG.report("cannot forward calls to member=%s reason=\"%s\"".formatted(member, reason));
    return Status.UNAVAILABLE.withDescription(
        "%s: the call was not sent, because this member cannot connect to the member at %s: %s"
            .formatted(ErrorCode.NO_REPLICA_HERE.message(), member, reason));
  }

  private static final class Departure extends ClientStreamTracer.Factory {
    private volatile boolean sent;

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void streamCreated(Attributes connection, Metadata sending) {
          sent = true;
        }
      };
    }
  }
}

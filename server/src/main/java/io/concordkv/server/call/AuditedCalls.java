package io.concordkv.server.call;

import io.concordkv.node.api.Caller;
import io.concordkv.server.audit.AuditLog;
import io.concordkv.server.audit.AuditedCall;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/// Reports all calls to the audit log.
public final class AuditedCalls implements ServerInterceptor {
  private final AuditLog log;
  private final String keyspace;

  private AuditedCalls(AuditLog log, String keyspace) {
    this.log = log;
    this.keyspace = keyspace;
  }

  /// Returns `service` unchanged if there is no log.
  ///
  /// @param keyspace empty: the default one
  public static ServerServiceDefinition of(
      ServerServiceDefinition service, @Nullable AuditLog log, String keyspace) {
    return log == null || !AuditedCall.covers(service.getServiceDescriptor().getName())
        ? service
        : ServerInterceptors.intercept(service, new AuditedCalls(log, keyspace));
  }

  /// Gives the log the proof of the user of `call`.
  static void name(ServerCall<?, ?> call, Caller caller) {
    if (call instanceof Reported<?, ?> reported) {
      reported.audited.sentBy(caller);
    }
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    var refusal = log.refusal();
    if (refusal != null) {
      call.close(Status.UNAVAILABLE.withDescription(refusal), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    var audited = new AuditedCall(log, call, keyspace);
    var listener = next.startCall(new Reported<>(call, audited), headers);
    return new SimpleForwardingServerCallListener<>(listener) {
      @Override
      public void onMessage(Q message) {
        audited.received(
            message instanceof ReceivedMessage.Message<?>(var value, _, _) ? value : message);
        super.onMessage(message);
      }

      @Override
      public void onCancel() {
        audited.cancelled();
        super.onCancel();
      }
    };
  }

  private static final class Reported<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final AuditedCall audited;

    Reported(ServerCall<Q, A> call, AuditedCall audited) {
      super(call);
      this.audited = audited;
    }

    @Override
    public void sendMessage(A message) {
      audited.sent(message);
      super.sendMessage(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      audited.closed(status);
      super.close(status, trailers);
    }
  }
}

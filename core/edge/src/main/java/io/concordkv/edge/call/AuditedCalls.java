package io.concordkv.edge.call;

import io.concordkv.edge.audit.AuditLog;
import io.concordkv.edge.audit.AuditedCall;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.node.api.Caller;
import io.grpc.Attributes;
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

  /// Parses the messages of calls that another member serves, or is null if this member serves
  /// them.
  private final @Nullable RequestMessages passed;

  private AuditedCalls(AuditLog log, String keyspace, @Nullable RequestMessages passed) {
    this.passed = passed;
    this.log = log;
    this.keyspace = keyspace;
  }

  /// Returns `service` unchanged if there is no log.
  ///
  /// @param keyspace the name of the keyspace, or empty for the default one
  public static ServerServiceDefinition of(
      ServerServiceDefinition service, @Nullable AuditLog log, String keyspace) {
    return ofPassed(service, log, keyspace, null);
  }

  /// Returns `service` with an audit of the calls that another member serves.
  ///
  /// @param messages parses their messages, or is null if this member serves the calls
  public static ServerServiceDefinition ofPassed(
      ServerServiceDefinition service,
      @Nullable AuditLog log,
      String keyspace,
      @Nullable RequestMessages messages) {
    return log == null
        ? service
        : ServerInterceptors.intercept(service, new AuditedCalls(log, keyspace, messages));
  }

  /// Gives the log the proof of the user of `call`.
  static void name(ServerCall<?, ?> call, Caller caller) {
    var audited = AuditedCall.of(call);
    if (audited != null) {
      audited.sentBy(caller);
    }
  }

  /// Tells the log that the user of `call` is one of the default keyspace.
  static void byClusterRoot(ServerCall<?, ?> call) {
    var audited = AuditedCall.of(call);
    if (audited != null) {
      audited.byClusterRoot();
    }
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (MethodSpec.of(call.getMethodDescriptor()).has(MethodTrait.NOT_AUDITED)) {
      return next.startCall(call, headers);
    }
    var refusal = log.refusal();
    if (refusal != null) {
      call.close(Status.UNAVAILABLE.withDescription(refusal), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    var audited = new AuditedCall(log, call, keyspace, passed != null);
    var listener = next.startCall(new Reported<>(call, audited), headers);
    return new SimpleForwardingServerCallListener<>(listener) {
      @Override
      public void onMessage(Q message) {
        Object request = passed == null ? message : passed.of(call.getMethodDescriptor(), message);
        audited.received(
            request instanceof ReceivedMessage.Message<?>(var value, _, _) ? value : request);
        super.onMessage(message);
      }

      @Override
      public void onCancel() {
        audited.cancelled();
        super.onCancel();
      }
    };
  }

  private final class Reported<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final AuditedCall audited;
    private final Attributes attributes;

    Reported(ServerCall<Q, A> call, AuditedCall audited) {
      super(call);
      this.audited = audited;
      attributes = audited.addTo(call.getAttributes());
    }

    @Override
    public Attributes getAttributes() {
      return attributes;
    }

    @Override
    public void sendHeaders(Metadata headers) {
      audited.answering(headers);
      super.sendHeaders(headers);
    }

    @Override
    public void sendMessage(A message) {
      audited.sent(passed == null ? message : passed.answer(getMethodDescriptor(), message));
      super.sendMessage(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      audited.answering(trailers);
      audited.closed(status);
      super.close(status, trailers);
    }
  }
}

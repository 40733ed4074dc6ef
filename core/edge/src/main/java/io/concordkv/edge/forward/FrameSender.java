package io.concordkv.edge.forward;

import com.google.protobuf.InvalidProtocolBufferException;
import io.concordkv.base.Bytes;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.node.members.MemberCalls;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// Sends small calls of the service `KV` through [MemberCalls] instead of gRPC. Any thread may call
/// it.
///
/// A write qualifies only if its response has no key-value pairs, since it cannot be repeated. A
/// read of one key is repeated over gRPC if its response is too large.
final class FrameSender {
  /// Ends a call that has had no effect, and must use gRPC. Callers compare its identity.
  static final Status DECLINED = Status.UNAVAILABLE.withDescription("the call needs gRPC");

  private static final Status LOST = Status.UNAVAILABLE.withDescription("the call was lost");

  /// Time for which reads use gRPC after a large response, so that few of them run twice.
  private static final long LARGE_READS_NANOS = Duration.ofSeconds(10).toNanos();

  private final MemberCalls members;
  private final LongAdder responses = new LongAdder();

  /// Whether the members accept calls in frames.
  private volatile boolean enabled;

  /// The time from which gets use frames again, after a response that was too large.
  private volatile long smallReadsNanos = System.nanoTime();

  FrameSender(MemberCalls members) {
    this.members = members;
    members.observeEnabled(now -> enabled = now);
  }

  long responses() {
    return responses.sum();
  }

  /// Whether some requests of `method` qualify.
  boolean mayCarry(MethodDescriptor<?, ?> method) {
    return enabled
        && method.getType() == MethodDescriptor.MethodType.UNARY
        && KVGrpc.SERVICE_NAME.equals(method.getServiceName());
  }

  /// Whether an encoded request qualifies.
  boolean carries(MethodSpec<?, ?> method, byte[] request) {
    try {
      return request.length <= CallFrames.MAX_BYTES
          && switch (method.parser().parseFrom(request)) {
            case PutRequest put -> !put.getPrevKv();
            case DeleteRangeRequest delete -> !delete.getPrevKv();
            case TxnRequest txn -> returnsNoPairs(txn);
            case RangeRequest range ->
                range.getRangeEnd().isEmpty() && System.nanoTime() - smallReadsNanos >= 0;
            default -> false;
          };
    } catch (InvalidProtocolBufferException e) {
      return false;
    }
  }

  private static boolean returnsNoPairs(TxnRequest txn) {
    return txn.getSuccessList().stream().allMatch(FrameSender::returnsNoPairs)
        && txn.getFailureList().stream().allMatch(FrameSender::returnsNoPairs);
  }

  private static boolean returnsNoPairs(RequestOp operation) {
    return (operation.hasRequestPut() && !operation.getRequestPut().getPrevKv())
        || (operation.hasRequestDeleteRange() && !operation.getRequestDeleteRange().getPrevKv());
  }

  /// Returns a call with the deadline and the cancellation of the current context. It takes one
  /// request, and delivers its response without flow control.
  <A> ClientCall<byte[], A> newCall(
      long member, MethodDescriptor<byte[], A> method, CallOptions options) {
    return new Call<>(member, method, options);
  }

  private final class Call<A> extends ClientCall<byte[], A>
      implements Context.CancellationListener {
    private final long member;
    private final MethodDescriptor<byte[], A> method;
    private final CallOptions options;
    private final Context context = Context.current();
    private final AtomicBoolean ended = new AtomicBoolean();
    private Listener<A> listener = new Listener<>() {};
    private Metadata headers = new Metadata();
    private Bytes message = Bytes.EMPTY;
    private volatile Runnable cancel = () -> {};

    Call(long member, MethodDescriptor<byte[], A> method, CallOptions options) {
      this.member = member;
      this.method = method;
      this.options = options;
    }

    @Override
    public void start(Listener<A> receiver, Metadata sent) {
      listener = receiver;
      headers = sent;
    }

    @Override
    public void request(int count) {}

    @Override
    public void sendMessage(byte[] request) {
      message = Bytes.wrap(request);
    }

    @Override
    public void halfClose() {
      var deadline = context.getDeadline();
      long timeoutNanos =
          deadline == null ? Long.MAX_VALUE : deadline.timeRemaining(TimeUnit.NANOSECONDS);
      var request =
          new CallFrames.Request(method.getFullMethodName(), headers, timeoutNanos, message)
              .encode();
      if (request.length() > CallFrames.MAX_BYTES || context.isCancelled()) {
        end(DECLINED);
        return;
      }
      var info = ClientStreamTracer.StreamInfo.newBuilder().build();
      var tracers =
          options.getStreamTracerFactories().stream()
              .map(factory -> factory.newClientStreamTracer(info, headers))
              .toList();
      tracers.forEach(tracer -> tracer.streamCreated(Attributes.EMPTY, headers));
      boolean reads = MethodSpec.of(method).effect() == MethodSpec.Effect.READS;
      int responseBytes = reads ? CallFrames.MAX_BYTES : 0;
      cancel = members.call(member, request, responseBytes, outcome -> finish(outcome, tracers));
      context.addListener(this, Runnable::run);
      if (ended.get()) {
        context.removeListener(this);
      }
    }

    private void finish(MemberCalls.Outcome outcome, List<ClientStreamTracer> tracers) {
      switch (outcome) {
        case MemberCalls.Outcome.Declined() -> end(DECLINED);
        case MemberCalls.Outcome.Lost() -> end(LOST);
        case MemberCalls.Outcome.Response(var payload) -> {
          if (payload.equals(CallFrames.TOO_LARGE)) {
            smallReadsNanos = System.nanoTime() + LARGE_READS_NANOS;
            end(DECLINED);
          } else {
            deliver(CallFrames.Response.decode(payload), tracers);
          }
        }
      }
    }

    private void deliver(CallFrames.Response response, List<ClientStreamTracer> tracers) {
      if (!takeEnd()) {
        return;
      }
      responses.increment();
      if (response.headers() != null) {
        listener.onHeaders(response.headers());
      }
      var answer = response.message();
      if (answer != null) {
        tracers.forEach(tracer -> tracer.inboundWireSize(answer.length()));
        listener.onMessage(method.parseResponse(new ByteArrayInputStream(answer.toArray())));
      }
      tracers.forEach(tracer -> tracer.inboundTrailers(response.trailers()));
      listener.onClose(response.status(), response.trailers());
    }

    @Override
    public void cancelled(Context unused) {
      abort(Objects.requireNonNull(Contexts.statusFromCancelled(context)));
    }

    @Override
    public void cancel(@Nullable String why, @Nullable Throwable cause) {
      abort(Status.CANCELLED.withDescription(why).withCause(cause));
    }

    private void abort(Status why) {
      cancel.run();
      end(why);
    }

    private void end(Status status) {
      if (takeEnd()) {
        listener.onClose(status, new Metadata());
      }
    }

    private boolean takeEnd() {
      boolean first = ended.compareAndSet(false, true);
      context.removeListener(this);
      return first;
    }
  }
}

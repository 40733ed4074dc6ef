package io.concordkv.edge.forward;

import io.concordkv.base.Bytes;
import io.concordkv.edge.local.LocalCall;
import io.concordkv.edge.memory.LimitTrailer;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.node.members.MemberCalls;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.util.concurrent.EventExecutorGroup;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs the calls that a [FrameSender] has sent, with the routes and checks of a client port.
/// Internal.
public final class FrameReceiver implements MemberCalls.Server {
  private static final Logger LOG = LoggerFactory.getLogger(FrameReceiver.class);

  private final BiFunction<String, Metadata, ServerMethodDefinition<?, ?>> routes;
  private final ServerStreamTracer.Factory counts;
  private final EventExecutorGroup threads;

  /// @param routes returns the method for a name and headers, with its interceptors
  /// @param threads those of client connections: checks such as that of a JWT would slow the loop
  public FrameReceiver(
      BiFunction<String, Metadata, ServerMethodDefinition<?, ?>> routes,
      ServerStreamTracer.Factory counts,
      EventExecutorGroup threads) {
    this.routes = routes;
    this.counts = counts;
    this.threads = threads;
  }

  @Override
  public Runnable start(Bytes encoded, Consumer<Bytes> respond) {
    var request = CallFrames.Request.decode(encoded);
    var thread = threads.next();
    var context =
        request.timeoutNanos() == Long.MAX_VALUE
            ? Context.ROOT.withCancellation()
            : Context.ROOT.withDeadlineAfter(request.timeoutNanos(), TimeUnit.NANOSECONDS, thread);
    var run = context.wrap(() -> run(request, context, respond));
    if (thread.inEventLoop()) {
      run.run();
    } else {
      thread.execute(run);
    }
    return context::close;
  }

  private void run(
      CallFrames.Request request, Context.CancellableContext context, Consumer<Bytes> respond) {
    try {
      run(routes.apply(request.method(), request.headers()), request, context, respond);
    } catch (RuntimeException e) {
      LOG.error("call failed method={}", request.method(), e);
      respond.accept(new CallFrames.Response(null, null, Status.UNKNOWN, new Metadata()).encode());
      context.close();
    }
  }

  private <Q, A> void run(
      ServerMethodDefinition<Q, A> method,
      CallFrames.Request request,
      Context.CancellableContext context,
      Consumer<Bytes> respond) {
    var tracer = counts.newServerStreamTracer(request.method(), request.headers());
    int bytes = request.message().length();
    tracer.inboundMessageRead(0, bytes, bytes);
    var response = new Responder<>(method.getMethodDescriptor(), tracer, context, respond);
    var call = LocalCall.start(method, request.headers(), Attributes.EMPTY, response);
    context.addListener(_ -> call.cancel(), Runnable::run);
    call.send(new ByteArrayInputStream(request.message().toArray()));
    call.halfClose();
  }

  /// Collects the response of a call, and sends it at its end.
  private static final class Responder<A> implements LocalCall.Receiver {
    private final MethodDescriptor<?, A> method;
    private final ServerStreamTracer tracer;
    private final Context.CancellableContext context;
    private final Consumer<Bytes> respond;
    private volatile @Nullable Metadata headers;
    private volatile @Nullable Metadata trailers;
    private volatile @Nullable Bytes message;
    private volatile boolean tooLarge;

    Responder(
        MethodDescriptor<?, A> method,
        ServerStreamTracer tracer,
        Context.CancellableContext context,
        Consumer<Bytes> respond) {
      this.method = method;
      this.tracer = tracer;
      this.context = context;
      this.respond = respond;
    }

    @Override
    public void headers(Metadata sent) {
      headers = sent;
    }

    @Override
    public void trailers(Metadata sent) {
      trailers = sent;
    }

    @Override
    @SuppressWarnings("unchecked") // The method has sent it.
    public void message(Object answer) {
      boolean reads = MethodSpec.of(method).effect() == MethodSpec.Effect.READS;
      try (var stream = method.streamResponse((A) answer)) {
        int bytes = stream.available();
        tooLarge = reads && bytes > CallFrames.MAX_BYTES;
        if (!tooLarge) {
          message = Bytes.wrap(stream.readNBytes(bytes));
          tracer.outboundMessageSent(0, bytes, bytes);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void closed(Status outcome, Runnable sent) {
      var deadline = context.getDeadline();
      boolean late =
          outcome.getCode() == Status.Code.CANCELLED && deadline != null && deadline.isExpired();
      var status = late ? Status.DEADLINE_EXCEEDED : outcome;
      var last = trailers == null ? new Metadata() : trailers;
      if (!status.isOk()) {
        last = LimitTrailer.report(method, status, last);
      }
      tracer.streamClosed(status);
      respond.accept(
          tooLarge
              ? CallFrames.TOO_LARGE
              : new CallFrames.Response(headers, message, status, last).encode());
      sent.run();
      context.close();
    }

    @Override
    public boolean ready() {
      return true;
    }
  }
}

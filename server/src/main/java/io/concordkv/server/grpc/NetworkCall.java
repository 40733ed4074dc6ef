package io.concordkv.server.grpc;

import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.memory.LimitTrailer;
import io.concordkv.edge.memory.ShedCalls;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One gRPC call on an HTTP/2 stream.
///
/// Any thread may call the methods of [ServerCall]. They only record their output or demand, and
/// [#advance()] acts on it later. So they never call the listener, and their callers may hold
/// locks. After the end of the call they do nothing.
///
/// The listener gets its events on the thread of the connection. The last one is `onComplete` when
/// the responses have left this process, or else `onCancel`. Services free their memory then.
final class NetworkCall<Q, A> extends ServerCall<Q, A> {
  static final Status FAULT = Status.UNKNOWN.withDescription("Application error processing RPC");

  private static final Logger LOG = LoggerFactory.getLogger(NetworkCall.class);

  /// What the headers of a call have decided.
  ///
  /// @param timeoutNanos the time limit of the call, or [Long#MAX_VALUE] if it has none
  /// @param memoryBytes the memory of the call with its headers
  record Start(
      Attributes attributes,
      @Nullable String authority,
      long timeoutNanos,
      long memoryBytes,
      RequestReader reader,
      ServerStreamTracer counts) {}

  private final GrpcConnection connection;
  private final Http2Stream stream;
  private final MethodDescriptor<Q, A> method;
  private final Start start;
  private final CallRequests requests;
  private final Context.CancellableContext context;
  private final boolean unary;

  // Changes need the lock of `this`. No output is accepted once there is a status.
  private volatile @Nullable Status status;
  private volatile boolean cancelled;

  // Guarded by `this`.
  private boolean responded;
  private @Nullable Http2Headers unsentHeaders;
  private @Nullable List<AnswerPart> unsentAnswers;
  private @Nullable Http2Headers unsentTrailers;
  private final SendBuffer unsent;
  private int sentMessages;
  private boolean due;

  // Only the thread of the connection uses these fields.
  private ServerCall.@Nullable Listener<Q> listener;

  /// The headers of a unary call, unless it has ended or the [FloodGate] has rejected it.
  private @Nullable Metadata gated;

  private int receivedMessages;
  private boolean delivering;
  private boolean headersWritten;
  private boolean trailersWritten;

  /// Whether the call ends with a reset in place of a status, as after its deadline.
  private boolean lost;

  private Http2Error resetCode = Http2Error.CANCEL;

  private boolean ended;

  NetworkCall(
      GrpcConnection connection, Http2Stream stream, MethodDescriptor<Q, A> method, Start start) {
    this.connection = connection;
    this.stream = stream;
    this.method = method;
    this.start = start;
    unary = method.getType() == MethodType.UNARY;
    requests = new CallRequests(connection, stream, start.reader, start.memoryBytes, unary);
    unsent = new SendBuffer(this, unary ? null : connection.arrivals().budget());
    context =
        start.timeoutNanos == Long.MAX_VALUE
            ? Context.ROOT.withCancellation()
            : Context.ROOT.withDeadlineAfter(
                start.timeoutNanos, TimeUnit.NANOSECONDS, connection.context().executor());
  }

  /// Gives the call to its service, if there is memory for it.
  void start(ServerCallHandler<Q, A> handler, Metadata headers) {
    countStream(1);
    gated = unary ? headers : null;
    delivering = true;
    try {
      requests.settle();
      event(() -> {
        listener = handler.startCall(this, headers);
        listener.onReady();
      });
    } catch (StatusException e) {
      fail(e.getStatus());
    } finally {
      delivering = false;
    }
    if (context.getDeadline() != null) {
      context.addListener(_ -> lose(Status.DEADLINE_EXCEEDED), Runnable::run);
    }
  }

  private void countStream(int change) {
    var client = unary ? null : ClientConnection.of(start.attributes);
    if (client != null) {
      client.countStreams(change);
    }
  }

  /// An exception of a service ends only its call.
  private void event(Runnable event) {
    var before = context.attach();
    try {
      event.run();
    } catch (RuntimeException e) {
      fault(e);
    } finally {
      context.detach(before);
    }
  }

  private void fault(RuntimeException thrown) {
    LOG.error("call failed method={}", method.getFullMethodName(), thrown);
    fail(FAULT);
  }

  private ServerCall.Listener<Q> listener() {
    return Objects.requireNonNull(listener);
  }

  @Override
  public void request(int count) {
    requests.want(count);
    if (!(connection.context().executor().inEventLoop() && delivering)) {
      schedule();
    }
  }

  /// @param last whether the client has ended its requests
  void received(ByteBuf data, boolean last) {
    requests.add(data, last);
    deliver();
  }

  private void deliver() {
    delivering = true;
    try {
      while (status == null) {
        var message = requests.take();
        if (message == null) {
          break;
        }
        deliver(message);
      }
      if (status == null && requests.takeEnd()) {
        event(listener()::onHalfClose);
      }
      if (status == null) {
        requests.settle();
      }
    } catch (StatusException e) {
      fail(e.getStatus());
    } finally {
      delivering = false;
    }
    if (status != null) {
      requests.drop();
    }
  }

  private void deliver(InputStream message) {
    int bytes = start.reader.takenBytes();
    start.counts.inboundMessageRead(receivedMessages++, bytes, bytes);
    var refusal = gated == null ? null : connection.floods.refusal(this, gated, bytes);
    if (refusal != null) {
      gated = null;
      fail(refusal);
      return;
    }
    event(() -> {
      var request = method.parseRequest(message);
      requests.parsed();
      listener().onMessage(request);
    });
  }

  /// Those of a unary call leave in one packet with its response and its status.
  @Override
  public void sendHeaders(Metadata headers) {
    var response = CallHeaders.response(headers);
    synchronized (this) {
      if (status != null || responded) {
        return;
      }
      responded = true;
      unsentHeaders = response;
    }
    if (!unary) {
      schedule();
    }
  }

  /// Encodes the response on the thread of the caller.
  @Override
  public void sendMessage(A answer) {
    try {
      if (status == null) {
        send(AnswerBuffers.encode(method, answer, connection.context().alloc()));
      }
    } catch (StatusException e) {
      LOG.warn("no direct memory for a response method={}", method.getFullMethodName());
      fail(e.getStatus());
    } catch (RuntimeException e) {
      fault(e);
    }
  }

  private void send(List<AnswerPart> parts) {
    long bytes = 0;
    for (var part : parts) {
      bytes += part.bytes();
    }
    int number;
    synchronized (this) {
      if (status != null) {
        parts.forEach(AnswerPart::release);
        return;
      } else if (!responded) {
        parts.forEach(AnswerPart::release);
        throw new IllegalStateException("an answer needs headers before it");
      } else if (unsentAnswers == null) {
        unsentAnswers = parts;
      } else {
        unsentAnswers.addAll(parts);
      }
      unsent.add(parts.size(), bytes);
      number = sentMessages++;
    }
    bytes -= RequestReader.PREFIX_BYTES;
    start.counts.outboundMessageSent(number, bytes, bytes);
    if (!unary || !isReady()) {
      schedule();
    }
  }

  @Override
  public void close(Status outcome, Metadata trailers) {
    if (ShedCalls.takeMark(outcome, trailers)) {
      connection.context().executor().execute(() -> shed(outcome));
    } else {
      end(outcome, trailers, false);
    }
  }

  /// A status cannot overtake unsent responses, so a call that has some ends with a reset.
  private void shed(Status why) {
    synchronized (this) {
      if (unsent.isEmpty()) {
        fail(why);
        return;
      }
    }
    // Clients take the first code for RESOURCE_EXHAUSTED. After the second, they continue a watch.
    boolean read = why.getCode() == Status.Code.RESOURCE_EXHAUSTED;
    resetCode = read ? Http2Error.ENHANCE_YOUR_CALM : Http2Error.INTERNAL_ERROR;
    lose(why);
  }

  /// Ends the call with an error that its service does not know. That learns of a cancellation.
  private void fail(Status why) {
    end(why, new Metadata(), true);
  }

  private void end(Status outcome, Metadata given, boolean cancel) {
    var trailers = outcome.isOk() ? given : LimitTrailer.report(method, outcome, given);
    synchronized (this) {
      if (status != null) {
        return;
      }
      unsentTrailers =
          responded
              ? CallHeaders.trailers(outcome, trailers)
              : CallHeaders.trailersOnly(HttpResponseStatus.OK, outcome, trailers);
      cancelled = cancel;
      status = outcome;
    }
    schedule();
  }

  private void schedule() {
    synchronized (this) {
      if (due) {
        return;
      }
      due = true;
    }
    connection.schedule(this);
  }

  /// Writes the recorded output and delivers the wanted requests, or ends a lost call. The
  /// connection flushes afterwards.
  void advance() {
    Http2Headers headers;
    List<AnswerPart> parts;
    Http2Headers trailers;
    synchronized (this) {
      due = false;
      headers = unsentHeaders;
      parts = unsentAnswers == null ? List.of() : unsentAnswers;
      trailers = unsentTrailers;
      unsentHeaders = null;
      unsentAnswers = null;
      unsentTrailers = null;
    }
    if (lost || ended) {
      parts.forEach(AnswerPart::release);
      // Without a reset, a stream that the client never ends would stay in memory.
      connection.reset(stream, lost ? resetCode : Http2Error.NO_ERROR);
      if (lost) {
        // Netty would keep the unsent responses until the client reads the reset.
        stream.close();
      }
      finish();
    } else if (trailers != null && headers == null && !headersWritten) {
      // The call ends at once, so a client that reads nothing keeps only this frame in memory.
      finish();
      connection.refuse(stream, trailers, requests.isComplete());
    } else {
      write(headers, parts, trailers);
      deliver();
    }
  }

  private void write(
      @Nullable Http2Headers headers, List<AnswerPart> parts, @Nullable Http2Headers trailers) {
    var channel = connection.context();
    var encoder = connection.encoder();
    if (headers != null) {
      headersWritten = true;
      var _ = encoder.writeHeaders(channel, stream.id(), headers, 0, false, channel.newPromise());
    }
    for (var part : parts) {
      switch (part) {
        case AnswerPart.Slices slices -> connection.write(this, stream, slices);
        case AnswerPart.Buffered(var buffer) -> {
          int bytes = buffer.readableBytes();
          var promise =
              trailers != null
                  ? channel.newPromise()
                  : connection
                      .writing()
                      .addListener(done -> answerWritten(bytes, done.isSuccess()));
          var _ = encoder.writeData(channel, stream.id(), buffer, 0, false, promise);
        }
      }
    }
    if (trailers != null) {
      trailersWritten = true;
      var promise = connection.writing().addListener(done -> statusWritten(done.isSuccess()));
      var _ = encoder.writeHeaders(channel, stream.id(), trailers, 0, true, promise);
    }
  }

  /// Slices also fail without direct memory. Clients continue a watch after this reset code.
  void slicesWritten(int bytes, boolean sent) {
    if (!sent && !lost) {
      resetCode = Http2Error.INTERNAL_ERROR;
    }
    answerWritten(bytes, sent);
  }

  /// A write succeeds only during a flush, so no other event of the call is running.
  private void answerWritten(int bytes, boolean sent) {
    connection.written();
    boolean relieved;
    synchronized (this) {
      relieved = unsent.remove(bytes);
    }
    if (!sent) {
      lose(Status.CANCELLED);
    } else if (relieved && status == null) {
      event(listener()::onReady);
    }
  }

  private void statusWritten(boolean sent) {
    connection.written();
    if (!sent) {
      lose(Status.CANCELLED);
    } else if (!lost) {
      finish();
      if (!requests.isComplete()) {
        schedule();
      }
    }
  }

  /// Netty has closed the stream. A status that is written may still reach the client.
  void streamClosed() {
    if (!trailersWritten) {
      lose(Status.CANCELLED);
    }
  }

  /// Any code that closes a connection comes here, so the listener is told later.
  private void lose(Status why) {
    if (lost || ended) {
      return;
    }
    lost = true;
    synchronized (this) {
      cancelled = true;
      status = why;
    }
    requests.drop();
    schedule();
  }

  private void finish() {
    if (ended) {
      return;
    }
    ended = true;
    requests.close();
    synchronized (this) {
      unsent.close();
    }
    countStream(-1);
    start.counts.streamClosed(Objects.requireNonNull(status));
    if (gated != null) {
      connection.floods.observe(this, gated, status);
      gated = null;
    }
    if (listener != null) {
      event(cancelled ? listener::onCancel : listener::onComplete);
    }
    // The stream stays until the client reads its last frame, but its reservations have ended.
    listener = null;
    connection.remove(stream);
    // This ends the calls to other members that the service has begun.
    context.close();
  }

  @Override
  public synchronized boolean isReady() {
    return status == null && unsent.isReady();
  }

  @Override
  public synchronized void setOnReadyThreshold(int bytes) {
    unsent.setReadyBytes(bytes);
  }

  @Override
  public boolean isCancelled() {
    return cancelled;
  }

  @Override
  public Attributes getAttributes() {
    return start.attributes;
  }

  @Override
  public @Nullable String getAuthority() {
    return start.authority;
  }

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return method;
  }
}

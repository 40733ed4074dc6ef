package io.concordkv.edge.call;

import com.google.protobuf.MessageLite;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.clients.ConnectionThread;
import io.concordkv.edge.local.AdmittedCalls;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.memory.ShedCalls;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.IdempotencyHeaders;
import io.concordkv.edge.wire.StalenessHeader;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.CallerCredentials;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestDelay;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.requests.AnswerMemory;
import io.concordkv.node.requests.NodeLoop;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/// A pending unary call. Call exactly one of `answer` and `fail`, once. Nothing is sent if the
/// client has cancelled the call or its deadline has passed.
public final class UnaryCall<A> extends Caller {
  private static final Status FAULT =
      Status.INTERNAL.withDescription("concordkv: the call failed: see the log of the member");

  private final ServerCall<?, A> call;
  private final Metadata headers;
  private final int requestBytes;
  private final CallEnd end;
  private final KeyspaceMemory memory;
  private final SlowCalls.Measured measured;

  /// Set by [#fault]. Steps that the handler has begun may still try to complete the call.
  private volatile boolean faulted;

  /// The staleness that the client accepts, or 0 if it accepts none.
  private long maxStalenessNanos;

  /// The idempotency key of the write, or null.
  private @Nullable IdempotencyKey idempotencyKey;

  final OuterCall outer;

  /// Null unless [RateRule] has counted the call.
  private volatile @Nullable Consumer<Status> chargedEnd;

  /// Null unless the handler has called [#explainDenial].
  private volatile @Nullable Function<Status, CompletionStage<Status>> explainer;

  UnaryCall(
      ServerCall<?, A> call,
      Metadata headers,
      int requestBytes,
      CallEnd end,
      SlowCalls.Measured measured,
      KeyspaceMemory memory) {
    this.memory = memory;
    this.measured = measured;
    this.call = call;
    this.headers = measured.trace(call, headers, end);
    this.requestBytes = requestBytes;
    this.end = end;
    outer = OuterCall.of(call);
    AuditedCalls.name(call, this);
    StalenessHeader.restrict(call, headers);
    IdempotencyHeaders.restrict(call.getMethodDescriptor(), headers);
  }

  /// The metadata that the client sent, such as its token.
  public Metadata headers() {
    return headers;
  }

  /// The call of gRPC, for the description of its client. Respond through this object only.
  public ServerCall<?, A> serverCall() {
    return call;
  }

  /// The connection of the client, also for inner calls.
  public Attributes attributes() {
    return outer.addTo(call.getAttributes());
  }

  /// The host and port that the client has called; null if they are unknown.
  public @Nullable String authority() {
    return call.getAuthority();
  }

  /// Runs `task` if the client ends the call before its response.
  public void whenCancelled(Runnable task) {
    end.then(task);
  }

  @Override
  protected void identified(Principal user) {
    ClientConnection.usedBy(call.getAttributes(), user.name());
  }

  @Override
  public long connection() {
    return CallClients.connection(call);
  }

  @Override
  public long remainingNanos() {
    return end.remainingNanos();
  }

  @Override
  public void markBegun() {
    outer.begun = true;
  }

  @Override
  public boolean hasBegun() {
    return outer.begun;
  }

  /// Notes that the rate limit has counted the call. `listener` gets its outcome.
  void charged(Consumer<Status> listener) {
    chargedEnd = listener;
  }

  @Override
  public boolean isCharged() {
    return chargedEnd != null;
  }

  @Override
  public String describeClient() {
    return CallClients.describe(call);
  }

  @Override
  public CallerCredentials credentials() {
    return CallCredentials.of(call, headers);
  }

  @Override
  public void delayed(RequestDelay step, long nanos) {
    measured.delayed(step, nanos);
  }

  @Override
  public boolean isAdmitted() {
    return AdmittedCalls.isMarked(call.getAttributes());
  }

  @Override
  public boolean isTraced() {
    return measured.isTraced();
  }

  /// Applies the [StalenessHeader] to the reads that the handler starts afterwards.
  public void acceptStaleness() {
    maxStalenessNanos = StalenessHeader.nanos(headers);
  }

  @Override
  public long maxStalenessNanos() {
    return maxStalenessNanos;
  }

  /// Applies the [IdempotencyHeaders] to the write that the handler starts afterwards.
  public void acceptKey() {
    useKey(IdempotencyHeaders.of(call.getMethodDescriptor(), headers));
  }

  /// Applies an idempotency key from the request to the write that the handler starts afterwards.
  public void useKey(@Nullable IdempotencyKey key) {
    idempotencyKey = key;
  }

  @Override
  public @Nullable IdempotencyKey idempotencyKey() {
    return idempotencyKey;
  }

  /// Whether the client has ended the call, or its deadline has passed.
  public boolean ended() {
    return end.reached();
  }

  /// The size of the request on the wire.
  public int requestBytes() {
    return requestBytes;
  }

  /// Runs `task` when the response has left this process, or the call has ended without one.
  public void whenSent(Runnable task) {
    end.whenClosed(task);
  }

  /// Returns the memory for a response from several shards. It ends with the call.
  public AssembledAnswer assemble() {
    var assembled = new AssembledAnswer(memory.answers());
    whenSent(assembled::close);
    if (effect() == MethodSpec.Effect.READS) {
      assembled.cancelWith(this::shed);
    }
    return assembled;
  }

  private MethodSpec.Effect effect() {
    return MethodSpec.of(call.getMethodDescriptor()).effect();
  }

  /// A write may read first, but `too many requests` promises that it has had no effect.
  @Override
  public void shed(ConcordException why) {
    if (effect() != MethodSpec.Effect.WRITES) {
      ShedCalls.shed(call, why);
    }
  }

  @Override
  public boolean providesAnswerMemory(long bytes) {
    var part = AssembledAnswer.part(call.getAttributes());
    if (part != null) {
      part.resize(bytes);
    }
    return part != null;
  }

  /// Counts a large response until it has left. Responses with pairs are counted from their read
  /// on. Returns false if it has refused the call.
  private boolean hold(MessageLite message) {
    long bytes = message.getSerializedSize();
    if (bytes <= AnswerMemory.SMALL_BYTES) {
      return true;
    }
    var spec = MethodSpec.of(call.getMethodDescriptor());
    if (spec.has(MethodTrait.RESERVES_ANSWER)) {
      return true;
    }
    var held = memory.answers().open();
    whenSent(held::close);
    if (spec.effect() != MethodSpec.Effect.READS) {
      held.charge(bytes);
    } else if (!held.tryAdd(bytes)) {
      fail(ErrorStatuses.of(memory.answers().refusal(bytes)));
      return false;
    }
    return true;
  }

  public void answer(A message) {
    if (faulted || !hold((MessageLite) message)) {
      return;
    }
    measured.answered((MessageLite) message);
    report(Status.OK);
    if (call.isCancelled()) {
      return;
    }
    call.sendHeaders(new Metadata());
    call.sendMessage(message);
    call.close(Status.OK, new Metadata());
  }

  public void fail(ErrorCode code) {
    fail(ErrorStatuses.of(code));
  }

  /// Lets `explainer` add details to a status with the code `PERMISSION_DENIED` before it is sent.
  public void explainDenial(Function<Status, CompletionStage<Status>> explainer) {
    this.explainer = explainer;
  }

  public void fail(Status status) {
    var explain = explainer;
    if (explain != null && status.getCode() == Status.Code.PERMISSION_DENIED) {
      var _ = explain.apply(status).thenAccept(this::close);
    } else {
      close(status);
    }
  }

  private void close(Status status) {
    if (faulted) {
      return;
    }
    report(status);
    if (!call.isCancelled()) {
      call.close(status, new Metadata());
    }
  }

  private void report(Status outcome) {
    measured.end(call, outcome);
    var listener = chargedEnd;
    if (listener != null) {
      listener.accept(outcome);
    }
  }

  /// Ends the call with an exception of its handler. An exception that escapes on the node's loop
  /// or on a virtual thread would stop the member.
  public void fault(RuntimeException thrown) {
    if (thrown instanceof ConcordException refused) {
      fail(ErrorStatuses.of(refused));
      return;
    }
    var log = LoggerFactory.getLogger(UnaryCall.class);
    log.error("call failed method={}", call.getMethodDescriptor().getFullMethodName(), thrown);
    try {
      fail(FAULT);
    } catch (IllegalStateException completed) {
      log.debug("the failed call has ended before", completed);
    }
    faulted = true;
  }

  /// Runs a step of the handler, and passes its exception to [#fault].
  public void attempt(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException thrown) {
      fault(thrown);
    }
  }

  /// Runs a step that is too long for an event loop on a virtual thread, with [#attempt].
  public void attemptAside(Runnable step) {
    Thread.ofVirtual()
        .uncaughtExceptionHandler((_, error) -> fault(new IllegalStateException(error)))
        .start(() -> attempt(step));
  }

  /// Runs a step on the thread of the connection, with [#attempt]. It serves for the encoding of a
  /// response, which would take time from the node's loop. A local call runs the step at once.
  public void attemptOnConnection(Runnable step) {
    var thread = ConnectionThread.of(call.getAttributes());
    if (thread == null) {
      attempt(step);
    } else {
      thread.execute(() -> attempt(step));
    }
  }

  /// Runs a short step that reads the node's state on its loop. An exception of the step fails the
  /// call, as in [#attempt].
  public void attemptOnLoop(NodeLoop loop, Runnable step) {
    loop.inspect(() -> step, handle(this::attempt));
  }

  /// Returns a reply that responds to the call with the mapped result of the node.
  public <T> Reply<T> reply(Function<T, A> map) {
    return handle(answer -> answer(map.apply(answer)));
  }

  /// Returns a reply that runs `done` with the result of the node. `done` must complete the call.
  public <T> Reply<T> handle(Consumer<T> done) {
    return handle(done, error -> fail(ErrorStatuses.of(error)));
  }

  /// Returns a reply that passes the result of the node to `done`, and an error to `failed`. Both
  /// must complete the call.
  public <T> Reply<T> handle(Consumer<T> done, Consumer<ConcordException> failed) {
    return new Reply<>() {
      @Override
      public Caller caller() {
        return UnaryCall.this;
      }

      @Override
      public void done(T answer) {
        done.accept(answer);
      }

      @Override
      public void failed(ConcordException error) {
        failed.accept(error);
      }

      @Override
      public boolean cancelled() {
        return end.reached();
      }

      @Override
      public void whenCancelled(Runnable task) {
        end.then(task);
      }

      @Override
      public void whenSent(Runnable task) {
        end.whenClosed(task);
      }
    };
  }
}

package io.concordkv.edge.forward;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.edge.wire.ErrorStatuses;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A forwarded call, in one or more attempts at the members of a shard.
///
/// | event before the first response | read with one request | other call |
/// |---|---|---|
/// | no connection takes it | next member | next member |
/// | the connection ends, or the replica has stopped | next member | fails |
/// | the member is silent, and another one responds | that member | waits |
///
/// A call that waits 10 s for its connection fails. A watch or a stream of lease renewals at a
/// silent member ends, and its client resumes it.
///
/// A small call goes in a frame ([FrameSender]). If that is declined, it has had no effect, and the
/// attempt begins again over gRPC.
///
/// Invariants: at most one member runs a write, and at most once. Each member gets at most one
/// attempt.
final class ReplicaCall<A> extends ClientCall<byte[], A> {
  /// The silence after which a stream ends. Resuming it costs more than repeating a read.
  private static final long STREAM_PATIENCE_NANOS = 2_000_000_000;

  /// A frozen member accepts a connection, but never completes it, and gRPC waits without a limit.
  private static final long CONNECT_PATIENCE_NANOS = 10_000_000_000L;

  /// Younger calls cause no probe.
  private static final long QUICK_NANOS = 100_000_000;

  private static final Status SILENT =
      Status.UNAVAILABLE.withDescription(
          "concordkv: the member that serves this stream does not respond: open the stream again");

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCall.class);

  private final ReplicaCalls calls;
  private final ReplicaChoice choice;
  private final Supplier<Metadata> probeHeaders;
  private final MethodDescriptor<byte[], A> method;
  private final MethodSpec<?, ?> spec;
  private final CallOptions options;
  private final boolean lasting;
  private final long startNanos = System.nanoTime();

  /// Has the deadline and the cancellation of the received call.
  private final Context context = Context.current();

  private final SynchronizationContext events =
      new SynchronizationContext((_, thrown) -> fault(thrown));

  /// Null while the call waits for a member, and after its end.
  private volatile @Nullable Attempt attempt;

  // Only events use these fields.
  private final List<Long> failed = new ArrayList<>();

  /// The status with which the call ends if no further member can be tried.
  private Status failure = ErrorStatuses.of(ErrorCode.NO_REPLICA_HERE);

  /// The receiver of the responses, from the start on.
  private Listener<A> listener = new Listener<>() {};

  /// The headers for each attempt.
  private Metadata headers = new Metadata();

  /// The first request, as long as another attempt is possible.
  private byte @Nullable [] request;

  /// Whether the attempt is the last one, because of a response or a second request.
  private boolean committed;

  /// Null if the call uses gRPC.
  private @Nullable FrameSender frames;

  /// Whether the first attempt waits for the request, which decides between a frame and gRPC.
  private boolean undecided;

  /// The number of requested responses, which each attempt requests again.
  private int wanted;

  /// Whether the caller has sent its last request.
  private boolean halfClosed;

  private boolean closed;

  ReplicaCall(
      ReplicaCalls calls,
      ReplicaChoice choice,
      Supplier<Metadata> probeHeaders,
      MethodDescriptor<byte[], A> method,
      CallOptions options) {
    this.calls = calls;
    this.choice = choice;
    this.probeHeaders = probeHeaders;
    this.method = method;
    this.options = options;
    spec = MethodSpec.of(method);
    lasting = spec.has(MethodTrait.WAITS) || spec.has(MethodTrait.RENEWS_LEASES);
  }

  ReplicaChoice choice() {
    return choice;
  }

  @Override
  public void start(Listener<A> responses, Metadata sent) {
    events.execute(() -> {
      listener = responses;
      headers = sent;
      undecided = calls.frames != null && calls.frames.mayCarry(method);
      if (!undecided) {
        choose();
      }
    });
  }

  private void decide() {
    if (undecided && !closed) {
      undecided = false;
      var sender = calls.frames;
      frames = sender != null && request != null && sender.carries(spec, request) ? sender : null;
      choose();
    }
  }

  @Override
  public void request(int count) {
    events.execute(() -> {
      wanted += count;
      withAttempt(call -> call.request(count));
    });
  }

  /// After the first request, the caller must wait for [#isReady].
  @Override
  public void sendMessage(byte[] message) {
    events.execute(() -> {
      if (request != null && frames != null) {
        close(Status.INTERNAL.withDescription("Too many requests"), new Metadata());
      } else if (request != null && attempt == null) {
        // The attempt for which this second request was meant has just failed.
        close(ErrorStatuses.of(ErrorCode.STOPPED), new Metadata());
      }
      committed |= request != null;
      request = committed ? null : message;
      withAttempt(call -> call.sendMessage(message));
      decide();
    });
  }

  @Override
  public void halfClose() {
    events.execute(() -> {
      halfClosed = true;
      withAttempt(ClientCall::halfClose);
      decide();
    });
  }

  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    events.execute(
        () -> close(Status.CANCELLED.withDescription(message).withCause(cause), new Metadata()));
  }

  @Override
  public boolean isReady() {
    var current = attempt;
    return current != null && current.call.isReady();
  }

  private void withAttempt(Consumer<ClientCall<byte[], A>> step) {
    var current = attempt;
    if (current != null) {
      step.accept(current.call);
    }
  }

  /// Continues the search for a member, or checks that the chosen one is alive.
  void tick() {
    events.execute(() -> {
      var current = attempt;
      if (current != null) {
        watch(current);
      } else if (!closed) {
        choose();
      }
    });
  }

  private void choose() {
    // The call is added first, so that it cannot miss the end of a probe.
    calls.waiting.add(this);
    boolean repeatable = !lasting && spec.effect() == MethodSpec.Effect.READS;
    var step = choice.next(calls.liveness, repeatable, failed, startNanos, System.nanoTime());
    if (step == null) {
      close(failure, new Metadata());
    } else {
      probe(step);
      step.member().ifPresent(this::send);
    }
  }

  private void probe(ReplicaChoice.Step step) {
    step.probes().forEach(member -> calls.probe(choice, member, probeHeaders.get()));
  }

  private void watch(Attempt current) {
    long now = System.nanoTime();
    if (now - startNanos < QUICK_NANOS) {
      return;
    }
    long patienceNanos = lasting ? STREAM_PATIENCE_NANOS : MemberLiveness.PATIENCE_NANOS;
    var step = choice.watch(calls.liveness, current.member, failed, patienceNanos, now);
    probe(step);
    if (step.member().isPresent() && isRepeatable()) {
      abandon();
      send(step.member().getAsLong());
    } else if (step.member().isPresent() && lasting && spec.effect() == MethodSpec.Effect.READS) {
      close(SILENT, new Metadata());
    } else if (!current.progress.sent() && now - current.beginNanos > CONNECT_PATIENCE_NANOS) {
      // The connection may take the call at this moment, so its outcome is unknown.
      close(ErrorStatuses.of(ErrorCode.TIMEOUT), new Metadata());
    }
  }

  /// Whether the call may go to another member although it was sent.
  private boolean isRepeatable() {
    if (committed || !method.getType().clientSendsOneMessage()) {
      return false;
    } else if (spec.onlyReads(request)) {
      return true;
    }
    // Later ticks need not parse the request again.
    var current = attempt;
    committed = request != null && current != null && current.progress.sent();
    return false;
  }

  private void send(long member) {
    var channel = calls.channel(choice, member);
    if (channel == null) {
      failed.add(member);
      choose();
      return;
    }
    calls.waiting.remove(this);
    ticker().add(this);
    context.run(() -> {
      var next = new Attempt(member, channel);
      var copy = new Metadata();
      copy.merge(headers);
      next.call.start(next, copy);
      attempt = next;
      if (wanted > 0) {
        next.call.request(wanted);
      }
      if (request != null) {
        next.call.sendMessage(request);
      }
      if (halfClosed) {
        next.call.halfClose();
      }
    });
  }

  private CallTicker ticker() {
    return lasting ? calls.lasting : calls.pending;
  }

  /// Ends the attempt, and ignores its further events.
  private void abandon() {
    var current = attempt;
    attempt = null;
    if (current != null) {
      failed.add(current.member);
      if (!current.ended) {
        current.call.cancel("the forwarding member has ended the call", null);
      }
    }
  }

  private void close(Status status, Metadata trailers) {
    if (!closed) {
      closed = true;
      request = null;
      calls.waiting.remove(this);
      ticker().remove(this);
      abandon();
      listener.onClose(status, trailers);
    }
  }

  /// As in gRPC, an exception of the listener ends only this call.
  private void fault(Throwable thrown) {
    if (thrown instanceof Error error) {
      throw error;
    }
    LOG.warn("forwarded call failed method={}", method.getFullMethodName(), thrown);
    cancel("the forwarding member has failed the call", thrown);
  }

  private final class Attempt extends Listener<A> {
    final long member;
    final String address;
    final long beginNanos = System.nanoTime();
    final CallProgress progress = new CallProgress();
    final ClientCall<byte[], A> call;
    boolean hasHeaders;
    boolean ended;

    Attempt(long member, Channel channel) {
      this.member = member;
      address = channel.authority();
      var traced = options.withStreamTracerFactory(progress);
      call =
          frames == null ? channel.newCall(method, traced) : frames.newCall(member, method, traced);
    }

    private void ifCurrent(Runnable event) {
      events.execute(() -> {
        if (equals(attempt)) {
          event.run();
        }
      });
    }

    @Override
    public void onHeaders(Metadata response) {
      ifCurrent(() -> {
        hasHeaders = true;
        committed = true;
        request = null;
        calls.responded(choice, member, Status.OK, response);
        listener.onHeaders(response);
      });
    }

    @Override
    public void onMessage(A message) {
      calls.liveness.responded(member, System.nanoTime());
      ifCurrent(() -> listener.onMessage(message));
    }

    @Override
    public void onReady() {
      ifCurrent(() -> listener.onReady());
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      ifCurrent(() -> end(status, trailers));
    }

    @SuppressWarnings("ReferenceEquality") // A member's status can have the same text.
    private void end(Status status, Metadata trailers) {
      ended = true;
      if (status == FrameSender.DECLINED) {
        attempt = null;
        frames = null;
        committed = false;
        send(member);
        return;
      }
      boolean lost =
          !progress.responded()
              && status.getCode() != Status.Code.CANCELLED
              && status.getCode() != Status.Code.DEADLINE_EXCEEDED;
      if (lost) {
        calls.liveness.failed(member, System.nanoTime());
      } else if (progress.responded() && !hasHeaders) {
        calls.responded(choice, member, status, trailers);
      }
      failure = progress.explain(status, address);
      boolean unsent = lost && !progress.sent() && !committed;
      if (unsent || ((lost || ReplicaCalls.isAbsence(status)) && isRepeatable())) {
        abandon();
        choose();
      } else {
        close(failure, trailers);
      }
    }
  }
}

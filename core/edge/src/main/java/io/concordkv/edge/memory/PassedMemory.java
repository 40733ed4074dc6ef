package io.concordkv.edge.memory;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.NetworkLimits;
import io.concordkv.node.requests.AnswerMemory;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The memory of a call that another member serves: the call, its request, and each response from
/// its first byte until the client has it.
///
/// The size of a response is unknown before it arrives, so the call cannot wait. It ends if the
/// memory is not free: a read is refused, a change loses its response, and a watch breaks off,
/// which its client continues.
public final class PassedMemory<A> {
  /// The time after which the window of a stream counts as full.
  private static final Executor LATER =
      CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS, Runnable::run);

  private static final int PINNED_COPIES = 2;

  private final ServerCall<byte[], A> from;
  private final MethodDescriptor<byte[], A> method;
  private final MethodSpec<?, ?> spec;
  private final MemoryAccount callAccount;
  private final MemoryAccount answerAccount;
  private final MemoryReservation call;
  private final MemoryReservation answer;
  private final AssembledAnswer.@Nullable Part part;

  /// A parsed response is a second copy.
  private final int copies;

  // Guarded by `this`.
  private long requestBytes;

  /// The request, if it decides whether the call writes.
  private byte @Nullable [] deciding;

  /// The memory of the response that is arriving.
  private long arrivingBytes;

  /// The number of stalls so far, which tells a timer whether its stall has ended.
  private long stalls;

  /// Whether a response waits for a client that does not read.
  private boolean stalled;

  /// Whether the timer of a stall is set.
  private boolean timing;

  /// The call to the other member, or null before its start.
  private @Nullable ClientCall<byte[], A> to;

  /// The error for lack of memory, or null.
  private volatile @Nullable Status refusal;

  /// @param raw whether responses stay encoded
  public PassedMemory(
      KeyspaceMemory memory,
      MethodDescriptor<byte[], A> method,
      ServerCall<byte[], A> from,
      boolean raw) {
    this.from = from;
    this.method = method;
    spec = MethodSpec.of(method);
    callAccount = memory.of(spec);
    answerAccount = spec.has(MethodTrait.WAITS) ? memory.watches() : memory.answers();
    call = callAccount.open();
    answer = answerAccount.open();
    part = AssembledAnswer.part(from.getAttributes());
    copies = raw ? 1 : 2;
  }

  /// Starts the call, or refuses it.
  ///
  /// @param pass connects the received call with the one to the other member
  public ServerCall.Listener<byte[]> start(
      Channel channel,
      Metadata headers,
      Function<ClientCall<byte[], A>, ServerCall.Listener<byte[]>> pass) {
    long bytes = KeyspaceMemory.CALL_BYTES + KeyspaceMemory.bytes(headers);
    if (!call.tryAdd(bytes)) {
      from.close(ErrorStatuses.of(callAccount.refusal(bytes)), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    var onward = channel.newCall(method, CallOptions.DEFAULT.withStreamTracerFactory(new Tracer()));
    synchronized (this) {
      to = onward;
    }
    if (spec.effect() == MethodSpec.Effect.READS) {
      answer.cancelWith(why -> ShedCalls.shed(from, why));
    }
    return new SimpleForwardingServerCallListener<>(pass.apply(new Onward(onward))) {
      @Override
      public void onReady() {
        sent();
        super.onReady();
      }

      @Override
      public void onCancel() {
        close();
        super.onCancel();
      }

      @Override
      public void onComplete() {
        close();
        super.onComplete();
      }
    };
  }

  private void close() {
    call.close();
    answer.close();
  }

  /// Holds the latest request.
  private synchronized void request(byte[] message) {
    if (spec.effect() == MethodSpec.Effect.BY_REQUEST) {
      deciding = message;
    }
    long more = message.length <= KeyspaceMemory.STREAM_BYTES ? 0 : message.length;
    call.release(requestBytes);
    requestBytes = 0;
    if (more == 0 || call.tryAdd(more)) {
      requestBytes = more;
    } else {
      refuse(ErrorStatuses.of(callAccount.refusal(more)));
    }
  }

  private synchronized void arrived(long wireBytes) {
    arrivingBytes += copies * wireBytes;
    if (part != null) {
      try {
        part.resize(arrivingBytes);
      } catch (ConcordException e) {
        refuse(ErrorStatuses.of(e));
      }
    } else if (arrivingBytes > AnswerMemory.SMALL_BYTES) {
      // Interleaved responses keep each other's network buffers alive. One large response still
      // fits.
      long pinnedBytes =
          Math.min(PINNED_COPIES * arrivingBytes / copies, answerAccount.limitBytes() / 2);
      hold(Math.max(arrivingBytes, pinnedBytes) - answer.bytes());
    }
  }

  private void hold(long more) {
    if (more <= 0 || answer.tryAdd(more)) {
      return;
    }
    var lack = answerAccount.refusal(more);
    if (spec.has(MethodTrait.WAITS) && !method.getType().serverSendsOneMessage()) {
      refuse(Status.UNAVAILABLE.withDescription(lack.getMessage()));
    } else if (!spec.onlyReads(deciding)) {
      refuse(ErrorStatuses.of(ErrorCode.ANSWER_LEFT_OUT).withCause(lack));
    } else if (arrivingBytes > answerAccount.limitBytes()) {
      refuse(ErrorStatuses.of(AnswerMemory.tooLarge(arrivingBytes, answerAccount.limitBytes())));
    } else {
      refuse(ErrorStatuses.of(lack));
    }
  }

  private void refuse(Status why) {
    if (refusal == null && to != null) {
      refusal = why;
      to.cancel("no memory", null);
    }
  }

  /// The client of a stream has got a message, and may not read it. The other member then fills the
  /// window of the stream.
  private synchronized void passed() {
    arrivingBytes = 0;
    stalled = true;
    stalls++;
    if (from.isReady()) {
      sent();
    } else if (!timing) {
      timeStall();
    }
  }

  private void timeStall() {
    timing = true;
    long timed = stalls;
    LATER.execute(() -> stallLasts(timed));
  }

  private synchronized void stallLasts(long timed) {
    timing = false;
    if (stalled && stalls == timed) {
      hold(NetworkLimits.GRPC_WINDOW_BYTES);
    } else if (stalled) {
      timeStall();
    }
  }

  private synchronized void sent() {
    if (stalled) {
      stalled = false;
      answer.release(Long.MAX_VALUE);
    }
  }

  private final class Tracer extends ClientStreamTracer.Factory {
    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void inboundWireSize(long bytes) {
          arrived(bytes);
        }
      };
    }
  }

  private final class Onward extends SimpleForwardingClientCall<byte[], A> {
    Onward(ClientCall<byte[], A> onward) {
      super(onward);
    }

    @Override
    public void start(Listener<A> answers, Metadata headers) {
      super.start(new Answers(answers), headers);
    }

    @Override
    public void sendMessage(byte[] message) {
      PassedMemory.this.request(message);
      if (refusal == null) {
        super.sendMessage(message);
      }
    }

    @Override
    public void halfClose() {
      if (refusal == null) {
        super.halfClose();
      }
    }
  }

  private final class Answers extends SimpleForwardingClientCallListener<A> {
    Answers(ClientCall.Listener<A> answers) {
      super(answers);
    }

    @Override
    public void onMessage(A message) {
      if (refusal == null) {
        super.onMessage(message);
        if (!method.getType().serverSendsOneMessage()) {
          passed();
        }
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      var refused = refusal;
      super.onClose(refused == null ? LimitTrailer.received(status, trailers) : refused, trailers);
    }
  }
}

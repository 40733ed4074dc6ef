package io.concordkv.transport.grpc;

import io.concordkv.base.Bytes;
import io.concordkv.tls.context.TlsFailure;
import io.concordkv.transport.Frame;
import io.concordkv.transport.peer.Handshake;
import io.concordkv.transport.peer.Line;
import io.concordkv.transport.peer.Sockets;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One outgoing call on its own channel: a hello, its response, then frames in both directions.
///
/// gRPC may call back on any thread and during other calls, so all events are passed to the
/// transport's thread.
final class GrpcLine extends ClientCall.Listener<Bytes> implements Line {
  static final int UNSENT_BYTES = 512 << 10;

  private final ManagedChannel channel;
  private final EventExecutor thread;
  private final Events events;
  private final ClientCall<Bytes, Bytes> call;

  /// Whether the peer has accepted the hello.
  private boolean opened;

  /// Whether this node has closed the call, so that its end is no failure.
  private boolean closedHere;

  /// Whether the call is cancelled, so that nothing more may be sent or requested.
  private boolean cancelled;

  /// Whether reading is suspended, because too many frames wait for the loop.
  private boolean paused;

  /// Whether a message is requested and not yet handled.
  private boolean asked = true;

  /// The reason why the call has failed, or empty.
  private String problem = "";

  private GrpcLine(ManagedChannel channel, EventExecutor thread, Events events) {
    this.channel = channel;
    this.thread = thread;
    this.events = events;
    // A dial may begin within an incoming call, whose end would cancel this one.
    var outer = Context.ROOT.attach();
    try {
      var options = CallOptions.DEFAULT.withOnReadyThreshold(UNSENT_BYTES);
      call = channel.newCall(RawMessages.CARRY, options);
    } finally {
      Context.ROOT.detach(outer);
    }
  }

  static Line dial(
      ManagedChannel channel, EventExecutor thread, Handshake.Hello hello, Events events) {
    var line = new GrpcLine(channel, thread, events);
    line.call.start(line, new Metadata());
    line.call.request(1);
    line.call.sendMessage(Handshake.write(hello));
    return line;
  }

  @Override
  public boolean writable() {
    return !cancelled && call.isReady();
  }

  @Override
  public void write(List<Frame> frames, int bytes, Runnable gone) {
    if (!cancelled) {
      call.sendMessage(RawMessages.of(frames, bytes));
    }
    // From here on gRPC's readiness limits the buffered bytes.
    gone.run();
  }

  /// gRPC flushes each message when it is sent.
  @Override
  public void flush() {}

  @Override
  public void close() {
    closedHere = true;
    cancelled = true;
    call.cancel("closed", null);
  }

  @Override
  public void onMessage(Bytes message) {
    thread.execute(() -> {
      asked = false;
      if (opened) {
        read(message);
      } else {
        answered(Handshake.readAnswer(message));
      }
      ask();
    });
  }

  private void read(Bytes message) {
    var bytes = message.toByteBuffer();
    events.read(bytes);
    events.handOver();
    if (bytes.hasRemaining()) {
      problem = "damaged message: it ends within a frame";
      cancelled = true;
      call.cancel(problem, null);
    }
  }

  @Override
  public void pause(boolean paused) {
    this.paused = paused;
    ask();
  }

  private void ask() {
    if (opened && !paused && !asked && !cancelled) {
      asked = true;
      call.request(1);
    }
  }

  private void answered(Handshake.@Nullable Answer answer) {
    if (answer == Handshake.Answer.WELCOME) {
      opened = true;
      events.opened();
    } else {
      problem = Handshake.refusal(answer);
      events.refused(answer);
      call.cancel(problem, null);
    }
  }

  @Override
  public void onReady() {
    thread.execute(() -> {
      if (opened) {
        events.writable();
      }
    });
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    thread.execute(() -> ended(status));
  }

  private void ended(Status status) {
    channel.shutdownNow();
    var cause = status.getCause();
    boolean closedByPeer = cause == null || Sockets.brokenByPeer(cause);
    if (problem.isEmpty() && !(opened && closedByPeer)) {
      problem = (opened ? "connection failed: " : "cannot connect: ") + reason(status);
    }
    events.ended(
        opened && !closedHere && closedByPeer && problem.isEmpty(), closedHere ? "" : problem);
  }

  static String reason(Status status) {
    var cause = status.getCause();
    return cause == null
        ? status.getCode() + " " + status.getDescription()
        : TlsFailure.reason(cause);
  }
}

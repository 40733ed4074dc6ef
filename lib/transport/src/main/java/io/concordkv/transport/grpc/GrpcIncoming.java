package io.concordkv.transport.grpc;

import io.concordkv.base.Bytes;
import io.concordkv.transport.Frame;
import io.concordkv.transport.peer.Handshake;
import io.concordkv.transport.peer.Incoming;
import io.concordkv.transport.peer.Line;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Reads one call of a peer: a hello, then messages with frames. Called on the transport's thread.
final class GrpcIncoming extends GrpcSource {
  private final HelloLimit limit = HelloLimit.ofCall();
  private final Predicate<List<InetSocketAddress>> permitsReverse;

  /// Whether the hello was accepted, so that further messages are frames.
  private boolean greeted;

  /// Whether reading is suspended, because too many frames wait for the loop.
  private boolean paused;

  /// Whether the next message has been requested from gRPC and has not arrived.
  private boolean asked;

  /// @param permitsReverse whether the call may carry frames to a peer with these addresses
  GrpcIncoming(ServerCall<Bytes, Bytes> call, Predicate<List<InetSocketAddress>> permitsReverse) {
    super(call);
    this.permitsReverse = permitsReverse;
    call.setOnReadyThreshold(GrpcLine.UNSENT_BYTES);
  }

  @Override
  void ask() {
    if (!paused && !asked && !over) {
      asked = true;
      call.request(1);
    }
  }

  @Override
  public void onMessage(Bytes message) {
    asked = false;
    var to = incoming;
    if (over || to == null) {
      return;
    }
    if (greeted) {
      var bytes = message.toByteBuffer();
      to.read(bytes);
      to.handOver();
      if (bytes.hasRemaining()) {
        to.refuse("damaged message: it ends within a frame");
      }
    } else {
      greet(to, message);
    }
    ask();
  }

  private void greet(Incoming to, Bytes words) {
    var answer = to.greet(words);
    greeted = answer == Handshake.Answer.WELCOME;
    if (answer != null) {
      call.sendHeaders(new Metadata());
      call.sendMessage(Handshake.write(answer));
    }
    if (greeted) {
      limit.lift();
    } else {
      close();
    }
  }

  @Override
  public void onHalfClose() {
    close();
  }

  @Override
  public void pause(boolean paused) {
    this.paused = paused;
    ask();
  }

  @Override
  public void onReady() {
    if (incoming != null) {
      incoming.writable();
    }
  }

  @Override
  public @Nullable Line reverse(List<InetSocketAddress> peer) {
    return permitsReverse.test(peer) ? new Responses() : null;
  }

  /// The sending side of the call.
  private final class Responses implements Line {
    @Override
    public boolean writable() {
      return !over && call.isReady();
    }

    @Override
    public void write(List<Frame> frames, int bytes, Runnable gone) {
      if (!over) {
        call.sendMessage(RawMessages.of(frames, bytes));
      }
      gone.run();
    }

    /// gRPC flushes each message when it is sent.
    @Override
    public void flush() {}

    @Override
    public void close() {
      GrpcIncoming.this.close();
    }
  }
}

package io.concordkv.sim.net;

import io.concordkv.base.env.Scheduler;
import io.concordkv.transport.Frame;
import io.concordkv.transport.FrameCodec;
import io.concordkv.transport.peer.Accepted;
import io.concordkv.transport.peer.Handshake;
import io.concordkv.transport.peer.Incoming;
import io.concordkv.transport.peer.Line;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One connection of [SimConnections], with both of its ends.
final class SimConnection implements Incoming.Source {
  private final Handshake.Hello hello;
  private final Line.Events events;
  private final Scheduler dialer;
  private final Scheduler accepter;
  private final BooleanSupplier path;
  private @Nullable Incoming incoming;
  private boolean ended;

  /// @param path whether packets pass between both ends
  SimConnection(
      Handshake.Hello hello,
      Line.Events events,
      Scheduler dialer,
      Scheduler accepter,
      BooleanSupplier path) {
    this.hello = hello;
    this.events = events;
    this.dialer = dialer;
    this.accepter = accepter;
    this.path = path;
  }

  boolean works() {
    return !ended && path.getAsBoolean();
  }

  boolean hasEnded() {
    return ended;
  }

  boolean joins(long node) {
    return hello.from() == node || hello.to() == node;
  }

  /// Sends the hello to the port of `accepted`.
  void connect(Accepted accepted) {
    carry(
        accepter,
        () -> {
          incoming = accepted.admit(this);
          var answer = incoming == null ? null : incoming.greet(Handshake.write(hello));
          if (answer == Handshake.Answer.WELCOME) {
            carry(dialer, events::opened);
          } else {
            dialer.post(() -> events.refused(answer));
            end(false);
          }
        });
  }

  private void carry(Scheduler to, Runnable arrival) {
    to.post(() -> {
      if (works()) {
        arrival.run();
      }
    });
  }

  void end(boolean closedByPeer) {
    if (!ended) {
      ended = true;
      dialer.post(() -> events.ended(closedByPeer, ""));
      if (incoming != null) {
        accepter.post(incoming::gone);
      }
    }
  }

  /// The end of the dialing node.
  Line dialed() {
    return new Direction(
        accepter,
        bytes -> {
          if (incoming != null) {
            incoming.read(bytes);
            incoming.handOver();
          }
        });
  }

  @Override
  public Line reverse(List<InetSocketAddress> peer) {
    return new Direction(
        dialer,
        bytes -> {
          events.read(bytes);
          events.handOver();
        });
  }

  @Override
  public void close() {
    end(true);
  }

  /// The receiver handles each frame at the instant of its arrival.
  @Override
  public void pause(boolean paused) {}

  @Override
  public String remote() {
    return Long.toHexString(hello.from());
  }

  private final class Direction implements Line {
    private final Scheduler to;
    private final Consumer<ByteBuffer> reader;

    Direction(Scheduler to, Consumer<ByteBuffer> reader) {
      this.to = to;
      this.reader = reader;
    }

    @Override
    public boolean writable() {
      return true;
    }

    @Override
    public void write(List<Frame> frames, int bytes, Runnable gone) {
      var out = ByteBuffer.allocate(bytes);
      frames.forEach(frame -> FrameCodec.encode(frame, out));
      carry(to, () -> reader.accept(out.flip()));
      gone.run();
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
      end(false);
    }
  }
}

package io.concordkv.transport.tcp;

import io.concordkv.transport.Frame;
import io.concordkv.transport.FrameCodec;
import io.concordkv.transport.peer.Line;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.util.List;

/// The sending side of a TCP connection, dialed or accepted.
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes the connection
final class TcpSender implements Line {
  private final Channel channel;

  /// Whether the connection is between two threads. Only its old one may use it then.
  private volatile boolean moving;

  TcpSender(Channel channel) {
    this.channel = channel;
  }

  /// Passes the connection from the current thread to `loop`, and then runs `moved` there.
  void moveTo(EventLoop loop, Runnable moved) {
    moving = true;
    channel
        .deregister()
        .addListener(_ -> {
          if (!channel.isOpen()) {
            return;
          }
          loop.register(channel)
              .addListener(_ -> {
                moving = false;
                moved.run();
              });
        });
  }

  @Override
  public boolean writable() {
    return !moving && channel.isWritable();
  }

  @Override
  public void write(List<Frame> frames, int bytes, Runnable gone) {
    var out = channel.alloc().directBuffer(bytes);
    for (var frame : frames) {
      int length = FrameCodec.encodedBytes(frame);
      FrameCodec.encode(frame, out.internalNioBuffer(out.writerIndex(), length));
      out.writerIndex(out.writerIndex() + length);
    }
    channel.write(out).addListener(_ -> gone.run());
  }

  @Override
  public void flush() {
    channel.flush();
  }

  @Override
  public void close() {
    channel.close();
  }
}

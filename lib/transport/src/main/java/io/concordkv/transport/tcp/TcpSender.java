package io.concordkv.transport.tcp;

import io.concordkv.transport.Frame;
import io.concordkv.transport.FrameCodec;
import io.concordkv.transport.peer.Line;
import io.netty.channel.Channel;
import java.util.List;

/// The sending side of a TCP connection, dialed or accepted.
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes the connection
record TcpSender(Channel channel) implements Line {
  @Override
  public boolean writable() {
    return channel.isWritable();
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

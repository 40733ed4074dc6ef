package io.concordkv.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.util.concurrent.TimeUnit;

/// Limits the bytes that an HTTP/2 connection writes before its thread reads requests again.
///
/// Netty writes as long as the client's window and the socket accept data, which can be many
/// megabytes. All other calls and watches would wait meanwhile. So the connection reports itself as
/// not writable for the rest of the loop iteration, and HTTP/2 keeps the data in the queues of its
/// streams.
final class WritePacing extends ChannelOutboundHandlerAdapter {
  /// Bytes written in one loop iteration. A lower limit hardly reduces the delay of other calls,
  /// but slows large responses with TLS.
  static final int ITERATION_BYTES = 1 << 20;

  /// One of the 31 flags with which handlers can make a channel not writable.
  private static final int FLAG = 1;

  private long writtenBytes;

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (writtenBytes < ITERATION_BYTES && message instanceof ByteBuf bytes) {
      writtenBytes += bytes.readableBytes();
      if (writtenBytes >= ITERATION_BYTES) {
        setWritable(context, false);
        // A timer runs after the next poll of the sockets; a plain task could run before it.
        var _ = context.executor().schedule(() -> resume(context), 1, TimeUnit.NANOSECONDS);
      }
    }
    var _ = context.write(message, promise);
  }

  private void resume(ChannelHandlerContext context) {
    writtenBytes = 0;
    setWritable(context, true);
  }

  private static void setWritable(ChannelHandlerContext context, boolean writable) {
    var unsent = context.channel().unsafe().outboundBuffer();
    if (unsent != null) { // null after a close
      unsent.setUserDefinedWritability(FLAG, writable);
    }
  }
}

package io.concordkv.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.concurrent.TimeUnit;

/// Sends the answer to an HTTP/2 ping in one packet with the next frames of its connection.
///
/// The gRPC client of Go pings after each answer, to estimate the bandwidth. An immediate reply
/// would double the packets of a connection with one call at a time. Only a flush is delayed, so
/// the bytes and their order stay the same.
final class PingAnswers extends ChannelOutboundHandlerAdapter {
  static final long MAX_DELAY_MILLIS = 50;

  private static final int FRAME_BYTES =
      Http2CodecUtil.FRAME_HEADER_LENGTH + Http2CodecUtil.PING_FRAME_PAYLOAD_LENGTH;
  private static final int TYPE_OFFSET = 3;
  private static final int FLAGS_OFFSET = 4;

  private enum Unflushed {
    NOTHING,
    ONE_ANSWER,
    MORE
  }

  private Unflushed unflushed = Unflushed.NOTHING;
  private boolean timerSet;

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    unflushed =
        unflushed == Unflushed.NOTHING && isAnswer(message) ? Unflushed.ONE_ANSWER : Unflushed.MORE;
    var _ = context.write(message, promise);
  }

  private static boolean isAnswer(Object message) {
    return message instanceof ByteBuf frame
        && frame.readableBytes() == FRAME_BYTES
        && frame.getByte(frame.readerIndex() + TYPE_OFFSET) == Http2FrameTypes.PING
        && frame.getByte(frame.readerIndex() + FLAGS_OFFSET) == Http2Flags.ACK;
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    if (unflushed != Unflushed.ONE_ANSWER) {
      send(context);
    } else if (!timerSet) {
      timerSet = true;
      var _ =
          context
              .executor()
              .schedule(() -> expire(context), MAX_DELAY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void expire(ChannelHandlerContext context) {
    timerSet = false;
    send(context);
  }

  private void send(ChannelHandlerContext context) {
    unflushed = Unflushed.NOTHING;
    context.flush();
  }
}

package io.concordkv.edge.arrival;

import io.concordkv.base.ErrorCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.charset.StandardCharsets;

/// Measures the bytes of an HTTP/1.1 connection that the decoder has not passed on, such as
/// incomplete headers.
public final class HttpHeaderBytes extends ChannelInboundHandlerAdapter {
  private static final String REFUSAL =
      "HTTP/1.1 429 Too Many Requests\r\nConnection: close\r\n\r\n"
          + ErrorCode.TOO_MANY_REQUESTS.message()
          + "\n";

  /// The memory of a connection includes these bytes, so a probe passes while the budget is full.
  private static final int INCLUDED_BYTES = 2 << 10;

  private final ArrivingRequest arrival;

  /// The bytes since the decoder's last output.
  private long bytes;

  /// Whether the connection is refused. Further input is discarded.
  private boolean refused;

  public HttpHeaderBytes(ConnectionArrivals connection) {
    arrival = connection.begin();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof ByteBuf in && (refused || !admits(in.readableBytes()))) {
      in.release();
      if (!refused) {
        refused = true;
        var answer = Unpooled.copiedBuffer(REFUSAL, StandardCharsets.US_ASCII);
        var _ = context.writeAndFlush(answer).addListener(ChannelFutureListener.CLOSE);
      }
      return;
    }
    context.fireChannelRead(message);
  }

  private boolean admits(int more) {
    bytes += more;
    return bytes <= INCLUDED_BYTES || arrival.add(more);
  }

  /// The decoder has passed on a part of a request.
  public void decoded() {
    bytes = 0;
    arrival.end();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    arrival.end();
    context.fireChannelInactive();
  }
}

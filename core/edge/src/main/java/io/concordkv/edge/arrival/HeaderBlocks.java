package io.concordkv.edge.arrival;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.clients.ClientConnection;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/// Measures the headers of a call on an HTTP/2 connection while they arrive. They may consist of
/// many frames (RFC 9113, section 4.3), and the call begins after the last one.
///
/// Headers that find no memory cannot be skipped, because later ones depend on them. So the
/// connection discards all further input, sends a GOAWAY and the responses of the next second, and
/// ends.
public final class HeaderBlocks extends ChannelInboundHandlerAdapter {
  /// The text that each client sends before its first frame.
  private static final int PREFACE_BYTES = 24;

  private static final int FRAME_HEADER_BYTES = 9;
  private static final int HEADERS = 1;
  private static final int GO_AWAY = 7;
  private static final int CONTINUATION = 9;
  private static final int END_HEADERS = 4;
  private static final int ENHANCE_YOUR_CALM = 11;

  private static final long CLOSE_DELAY_SECONDS = 1;

  private final ArrivingRequest block;
  private final IntSupplier lastStream;

  /// The bytes that are left of the preface or of the current frame's payload.
  private int skipBytes = PREFACE_BYTES;

  /// The frame header that is arriving: length (3 bytes), type, flags, and the stream.
  private final byte[] header = new byte[FRAME_HEADER_BYTES];

  /// The bytes of the next frame's header that have arrived.
  private int headerBytes;

  /// Whether the connection is refused. Further input is discarded.
  private boolean refused;

  /// Whether the payload that is arriving continues a header block.
  private boolean continuation;

  /// Whether the current read has a part of such a payload.
  private boolean large;

  /// @param lastStream the highest stream that the next handlers have started. A client sends the
  ///   calls of higher streams again, even writes
  public HeaderBlocks(ConnectionArrivals connection, IntSupplier lastStream) {
    block = connection.begin();
    this.lastStream = lastStream;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    large = continuation && skipBytes > 0;
    if (message instanceof ByteBuf in && (refused || !admits(in))) {
      in.release();
      if (!refused) {
        refused = true;
        var _ = context.writeAndFlush(goAway());
        Runnable end =
            () -> ClientConnection.disconnect(context.channel(), "no memory for its headers");
        var _ = context.executor().schedule(end, CLOSE_DELAY_SECONDS, TimeUnit.SECONDS);
      }
    } else if (large) {
      LargeHeaders.decode(() -> context.fireChannelRead(message));
    } else {
      context.fireChannelRead(message);
    }
  }

  private boolean admits(ByteBuf in) {
    int at = in.readerIndex();
    while (at < in.writerIndex()) {
      int skipped = Math.min(skipBytes, in.writerIndex() - at);
      skipBytes -= skipped;
      at += skipped;
      if (at < in.writerIndex()) {
        header[headerBytes++] = in.getByte(at++);
      }
      if (headerBytes == FRAME_HEADER_BYTES) {
        headerBytes = 0;
        skipBytes = ((header[0] & 0xFF) << 16) | ((header[1] & 0xFF) << 8) | (header[2] & 0xFF);
        if (!admitsFrame(header[3], header[4])) {
          return false;
        }
      }
    }
    return true;
  }

  private boolean admitsFrame(int type, int flags) {
    continuation = type == CONTINUATION;
    large |= continuation;
    if (type != HEADERS && type != CONTINUATION) {
      return true;
    }
    if ((flags & END_HEADERS) == 0) {
      return block.add(FRAME_HEADER_BYTES + skipBytes);
    }
    block.end();
    return true;
  }

  private ByteBuf goAway() {
    var text = ErrorCode.TOO_MANY_REQUESTS.message().getBytes(StandardCharsets.US_ASCII);
    int length = 2 * Integer.BYTES + text.length;
    return Unpooled.buffer(FRAME_HEADER_BYTES + length)
        .writeMedium(length)
        .writeByte(GO_AWAY)
        .writeByte(0)
        .writeInt(0)
        .writeInt(lastStream.getAsInt())
        .writeInt(ENHANCE_YOUR_CALM)
        .writeBytes(text);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    block.end();
    context.fireChannelInactive();
  }
}

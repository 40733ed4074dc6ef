package io.concordkv.server.http;

import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Settings;
import java.util.Arrays;

/// The HTTP/2 connection of a client. It discards the frames that were in flight when the server
/// reset their stream (RFC 9113, section 5.1). Netty forgets such a stream, and would reset it
/// again for each frame.
public class ClientHttp2Handler extends Http2ConnectionHandler {
  private static final int REMEMBERED_RESETS = 256;

  /// A ring of the latest streams that were reset while the client could still send.
  private int[] resetStreams = {};

  private int nextSlot;

  protected ClientHttp2Handler(
      Http2ConnectionDecoder decoder, Http2ConnectionEncoder encoder, Http2Settings settings) {
    super(decoder, encoder, settings);
  }

  @Override
  public ChannelFuture resetStream(
      ChannelHandlerContext context, int id, long code, ChannelPromise promise) {
    var stream = connection().stream(id);
    if (stream == null || stream.state().remoteSideOpen()) {
      if (resetStreams.length == 0) {
        resetStreams = new int[REMEMBERED_RESETS];
      }
      resetStreams[nextSlot] = id;
      nextSlot = (nextSlot + 1) % REMEMBERED_RESETS;
    }
    return super.resetStream(context, id, code, promise);
  }

  @Override
  protected void onStreamError(
      ChannelHandlerContext context,
      boolean outbound,
      Throwable cause,
      Http2Exception.StreamException error) {
    if (error.error() != Http2Error.STREAM_CLOSED
        || Arrays.stream(resetStreams).noneMatch(id -> id == error.streamId())) {
      super.onStreamError(context, outbound, cause, error);
    }
  }
}

package io.concordkv.server.grpc;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameLogger;
import io.netty.handler.logging.LogLevel;

/// Makes a stream count as closed if it was reset before Netty opened it. Netty would take it for
/// idle, and its frames would end the connection with all other calls (RFC 9113, section 5.1).
///
/// - The C core of gRPC resets a cancelled call even if it has not written the headers. etcd
///   ignores such a reset.
/// - The data of a call that exceeds the limit of streams is already in flight when it is refused.
///   So is that of a call with a forbidden header, which Netty resets while it decodes the headers.
///
/// A frame logger is the only hook of Netty's builder that sees a frame before the decoder checks
/// it. This one logs nothing. Only the thread of the connection uses it.
final class UnopenedStreams extends Http2FrameLogger {
  /// Only the latest one: the headers of lower streams can still follow.
  private int cancelled;

  /// The highest one: a client opens its streams in ascending order.
  private int refused;

  private final Http2Connection connection =
      new DefaultHttp2Connection(true) {
        @Override
        public boolean streamMayHaveExisted(int id) {
          return super.streamMayHaveExisted(id)
              || (remote().isValidStreamId(id) && (id == cancelled || id <= refused));
        }
      };

  UnopenedStreams() {
    super(LogLevel.TRACE);
  }

  /// The server's HTTP/2 connection state. The handler that uses it must also use this object as
  /// its frame logger, which records the cancelled and refused streams.
  Http2Connection connection() {
    return connection;
  }

  @Override
  public boolean isEnabled() {
    return false;
  }

  @Override
  public void logSettingsAck(Direction direction, ChannelHandlerContext context) {
    // The inherited method does not ask isEnabled().
  }

  @Override
  public void logRstStream(Direction direction, ChannelHandlerContext context, int id, long code) {
    if (direction == Direction.INBOUND) {
      cancelled = id;
    } else if (code == Http2Error.REFUSED_STREAM.code()
        || code == Http2Error.PROTOCOL_ERROR.code()) {
      refused = Math.max(refused, id);
    }
  }
}

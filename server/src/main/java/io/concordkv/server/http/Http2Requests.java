package io.concordkv.server.http;

import io.concordkv.edge.arrival.ConnectionArrivals;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.wire.NetworkLimits;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.AbstractHttp2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.AsciiString;
import java.util.HashMap;
import java.util.Map;

/// Serves the requests of an HTTP/2 connection that are no gRPC calls. A proxy sends both kinds on
/// one connection, so the content type of each stream decides. The frames of other streams go on to
/// the listener of gRPC. Only the thread of the connection uses it.
public final class Http2Requests extends Http2FrameListenerDecorator {
  private static final AsciiString GRPC = AsciiString.of("application/grpc");

  /// Time limit for the requests of a closing connection without gRPC.
  private static final long CLOSE_LIMIT_MILLIS = 10_000;

  private final Http2ConnectionHandler handler;
  private final HttpService http;
  private final ConnectionArrivals arrivals;
  private final boolean grpc;
  private final Map<Integer, Http2Request> open = new HashMap<>();
  private int latestStream;

  private Http2Requests(
      Http2ConnectionHandler handler, HttpService http, ConnectionArrivals arrivals, boolean grpc) {
    super(handler.decoder().frameListener());
    this.handler = handler;
    this.http = http;
    this.arrivals = arrivals;
    this.grpc = grpc;
  }

  /// Serves the requests that arrive at the handler of a gRPC connection.
  public static void beside(
      Http2ConnectionHandler grpc, HttpService http, ConnectionArrivals arrivals) {
    new Http2Requests(grpc, http, arrivals, true).listen();
  }

  /// Returns the handler of a connection without gRPC.
  public static Http2ConnectionHandler alone(HttpService http, ConnectionArrivals arrivals) {
    var handler = new WithoutGrpc().handler();
    new Http2Requests(handler, http, arrivals, false).listen();
    return handler;
  }

  private static final class WithoutGrpc
      extends AbstractHttp2ConnectionHandlerBuilder<ClientHttp2Handler, WithoutGrpc> {
    ClientHttp2Handler handler() {
      return server(true)
          .initialSettings(
              new Http2Settings()
                  .maxHeaderListSize(NetworkLimits.HTTP_HEADER_BYTES)
                  .initialWindowSize(NetworkLimits.GRPC_WINDOW_BYTES))
          .gracefulShutdownTimeoutMillis(CLOSE_LIMIT_MILLIS)
          .frameListener(new Http2FrameAdapter())
          .build();
    }

    @Override
    protected ClientHttp2Handler build(
        Http2ConnectionDecoder decoder, Http2ConnectionEncoder encoder, Http2Settings settings) {
      return new ClientHttp2Handler(decoder, encoder, settings);
    }
  }

  /// Returns a handler that closes the connection of `handler` when it is broken or has no request
  /// for a long time. Its place is behind `handler`.
  public static ChannelHandler closing(Http2ConnectionHandler handler) {
    return new IdleStateHandler(NetworkLimits.HTTP_SILENCE_SECONDS, 0, 0) {
      @Override
      protected void channelIdle(ChannelHandlerContext context, IdleStateEvent event) {
        if (handler.connection().numActiveStreams() == 0) {
          var _ = context.channel().close();
        }
      }

      @Override
      public void close(ChannelHandlerContext context, ChannelPromise promise) {
        ClientConnection.lingerAtClose(context.channel());
        var _ = context.close(promise);
      }

      @Override
      public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        ClientConnection.abort(context.channel());
      }
    };
  }

  private void listen() {
    handler.decoder().frameListener(this);
    handler
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                var request = open.isEmpty() ? null : open.remove(stream.id());
                if (request != null) {
                  request.closed();
                }
              }
            });
  }

  /// The decoder of Netty reports all headers with this method.
  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int stream,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean last)
      throws Http2Exception {
    var request = open.isEmpty() ? null : open.get(stream);
    if (request == null) {
      boolean trailers = stream <= latestStream;
      latestStream = Math.max(stream, latestStream);
      if (trailers || (grpc && isCall(headers))) {
        super.onHeadersRead(context, stream, headers, dependency, weight, exclusive, padding, last);
        return;
      }
      request = new Http2Request(context, handler, stream, http);
      open.put(stream, request);
      request.begin(headers, arrivals.begin(), last, open.size() == 1);
    }
    if (last) {
      request.complete();
    }
  }

  private static boolean isCall(Http2Headers headers) {
    return AsciiString.regionMatchesAscii(
        headers.get(HttpHeaderNames.CONTENT_TYPE), true, 0, GRPC, 0, GRPC.length());
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int stream, ByteBuf data, int padding, boolean last)
      throws Http2Exception {
    var request = open.isEmpty() ? null : open.get(stream);
    if (request == null) {
      return super.onDataRead(context, stream, data, padding, last);
    }
    int bytes = data.readableBytes() + padding;
    request.receive(data);
    if (last) {
      request.complete();
    }
    return bytes;
  }
}

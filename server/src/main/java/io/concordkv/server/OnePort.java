package io.concordkv.server;

import io.concordkv.server.arrival.ArrivingCalls;
import io.concordkv.server.arrival.ConnectionArrivals;
import io.concordkv.server.arrival.HeaderBlocks;
import io.concordkv.server.clients.ClientConnection;
import io.concordkv.server.http.Http2Requests;
import io.concordkv.server.http.HttpConnection;
import io.concordkv.server.http.HttpService;
import io.concordkv.server.secure.ServerTls;
import io.concordkv.server.wire.NetworkLimits;
import io.concordkv.tls.TlsFailure;
import io.grpc.ServerCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.ReadTimeoutHandler;
import io.netty.util.AsciiString;
import io.netty.util.concurrent.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Serves gRPC, HTTP/2 and HTTP/1.1 on the same port, with and without TLS. The first bytes of a
/// connection tell the protocol.
///
/// Only this file uses internal classes of grpc-java, apart from `InternalMetadata`.
final class OnePort {
  /// The first bytes of every HTTP/2 connection. No HTTP/1.1 request starts with them.
  private static final byte[] HTTP_2 = {'P', 'R', 'I'};

  private OnePort() {}

  /// The error with which a TLS server ends a connection: "unexpected message". It tells a client
  /// that the port needs TLS.
  private static final byte[] NEEDS_TLS = {21, 3, 1, 0, 2, 2, 10};

  /// As a server in Go answers it.
  private static final byte[] NEEDS_HTTPS =
      "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n"
          .getBytes(StandardCharsets.US_ASCII);

  /// @param listen tells whether the port has TLS
  /// @param tls certificates of a secure port
  static ServerCredentials credentials(
      HttpService http, ListenAddress listen, @Nullable ServerTls tls) {
    var http2 = InternalProtocolNegotiators.serverPlaintext();
    return InternalNettyServerCredentials.create(
        new InternalProtocolNegotiator.ProtocolNegotiator() {
          @Override
          public AsciiString scheme() {
            return http2.scheme();
          }

          @Override
          public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
            Http2Door door =
                (_, arrivals) -> {
                  Http2Requests.beside(grpc, http, arrivals);
                  return http2.newHandler(grpc);
                };
            return new FirstBytes(new Doors(door, http), listen, tls);
          }

          @Override
          public void close() {
            http2.close();
          }
        });
  }

  private static HttpServerCodec httpCodec() {
    return new HttpServerCodec(
        new HttpDecoderConfig()
            // Scripts end their lines with a line feed alone, which a server in Go accepts.
            .setStrictLineParsing(false)
            .setMaxInitialLineLength(NetworkLimits.HTTP_HEADER_BYTES)
            .setMaxHeaderSize(NetworkLimits.HTTP_HEADER_BYTES));
  }

  /// Serves HTTP on a connection, but no gRPC.
  static ChannelHandler httpAlone(HttpService http, ListenAddress listen, @Nullable ServerTls tls) {
    Http2Door door =
        (pipeline, arrivals) -> {
          var handler = Http2Requests.alone(http, arrivals);
          pipeline.addLast(Http2Requests.closing(handler));
          return handler;
        };
    return new FirstBytes(new Doors(door, http), listen, tls);
  }

  /// Creates the handler of an HTTP/2 connection.
  private interface Http2Door {
    ChannelHandler handler(ChannelPipeline pipeline, ConnectionArrivals arrivals);
  }

  /// The handlers of both protocols.
  private record Doors(Http2Door http2, HttpService http) {}

  /// Detects the protocol, installs its handlers, and removes itself. With TLS, a second one
  /// detects the protocol of the decrypted bytes.
  private static final class FirstBytes extends ByteToMessageDecoder {
    private final Doors doors;
    private final boolean plain;

    /// Null if a connection must not begin TLS.
    private final @Nullable ServerTls tls;

    /// Events of grpc-java that precede the first byte. The gRPC handler receives them after
    /// detection.
    private final List<Object> announced = new ArrayList<>();

    private @Nullable Future<?> silence;

    FirstBytes(Doors doors, ListenAddress listen, @Nullable ServerTls tls) {
      this(doors, listen.plain(), listen.secure() ? tls : null);
    }

    private FirstBytes(Doors doors, boolean plain, @Nullable ServerTls tls) {
      this.doors = doors;
      this.plain = plain;
      this.tls = tls;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      silence =
          context
              .executor()
              .schedule(
                  () -> {
                    var _ = context.close();
                  },
                  plain ? NetworkLimits.HTTP_SILENCE_SECONDS : NetworkLimits.TLS_SILENCE_SECONDS,
                  TimeUnit.SECONDS);
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext context) {
      if (silence != null) {
        silence.cancel(false);
      }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      announced.add(event);
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      if (in.getByte(in.readerIndex()) == TlsFailure.FIRST_BYTE) {
        if (tls != null) {
          secure(context, tls);
          return;
        }
        // The client gets the answer of HTTP to an invalid request.
        RefusedConnections.report(context.channel(), TlsFailure.UNEXPECTED_TLS);
      }
      int known = Math.min(in.readableBytes(), HTTP_2.length);
      for (int i = 0; i < known; i++) {
        if (in.getByte(in.readerIndex() + i) != HTTP_2[i]) {
          if (plain) {
            become(context, httpCodec());
          } else {
            refuse(context, in, NEEDS_HTTPS);
          }
          return;
        }
      }
      if (known < HTTP_2.length) {
        return;
      }
      if (plain) {
        become(context, doors.http2.handler(context.pipeline(), limitArrivals(context)));
      } else {
        refuse(context, in, NEEDS_TLS);
      }
    }

    /// Gives the calls of an HTTP/2 connection their memory.
    private ConnectionArrivals limitArrivals(ChannelHandlerContext context) {
      var arrivals = doors.http.paths().arrivals().open(context.channel());
      announced.replaceAll(event ->
          event instanceof ProtocolNegotiationEvent negotiated
              ? InternalProtocolNegotiationEvent.withAttributes(
                  negotiated,
                  ArrivingCalls.with(
                      ClientConnection.addTo(
                          InternalProtocolNegotiationEvent.getAttributes(negotiated),
                          context.channel()),
                      arrivals))
              : event);
      context.pipeline().addAfter(context.name(), "headers", new HeaderBlocks(arrivals));
      return arrivals;
    }

    private void secure(ChannelHandlerContext context, ServerTls certificates) {
      var handler = certificates.handler(context.channel());
      var decrypted = new FirstBytes(doors, true, null);
      for (var event : announced) {
        decrypted.announced.add(event);
      }
      var _ =
          handler
              .handshakeFuture()
              .addListener(done -> {
                if (done.isSuccess()) {
                  decrypted.announced.replaceAll(event ->
                      event instanceof ProtocolNegotiationEvent negotiated
                          ? identified(negotiated, certificates, handler)
                          : event);
                } else {
                  RefusedConnections.report(context.channel(), TlsFailure.reason(done.cause()));
                }
              });
      context.pipeline().addAfter(context.name(), "tls", handler);
      context.pipeline().addAfter("tls", "decrypted", decrypted);
      context.pipeline().remove(this);
    }

    private static ProtocolNegotiationEvent identified(
        ProtocolNegotiationEvent negotiated, ServerTls certificates, SslHandler handler) {
      return InternalProtocolNegotiationEvent.withAttributes(
          negotiated,
          certificates.identify(
              InternalProtocolNegotiationEvent.getAttributes(negotiated), handler));
    }

    /// A failed handshake or a reset. The connection cannot continue.
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var _ = context.close();
    }

    /// Answers a client that does not use TLS on a port that needs it.
    private static void refuse(ChannelHandlerContext context, ByteBuf in, byte[] answer) {
      in.skipBytes(in.readableBytes());
      RefusedConnections.report(context.channel(), TlsFailure.MISSING_TLS);
      var _ =
          context
              .writeAndFlush(Unpooled.wrappedBuffer(answer))
              .addListener(ChannelFutureListener.CLOSE);
    }

    private void become(ChannelHandlerContext context, ChannelHandler first) {
      var pipeline = context.pipeline();
      var before = pipeline.context("headers") == null ? context.name() : "headers";
      pipeline.addAfter(before, HttpConnection.DECODER, first);
      if (first instanceof HttpServerCodec) {
        pipeline.addAfter(
            HttpConnection.DECODER,
            "silence",
            new ReadTimeoutHandler(NetworkLimits.HTTP_SILENCE_SECONDS));
        pipeline.addAfter("silence", "http", new HttpConnection(doors.http));
      } else {
        pipeline.addBefore(HttpConnection.DECODER, "pings", new PingAnswers());
        pipeline.addBefore(HttpConnection.DECODER, "turns", new WriteTurns());
        announced.forEach(context::fireUserEventTriggered);
      }
      pipeline.remove(this);
    }
  }
}

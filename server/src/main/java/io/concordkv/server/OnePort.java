package io.concordkv.server;

import io.concordkv.edge.arrival.HeaderBlocks;
import io.concordkv.edge.arrival.TlsRecordBytes;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.secure.ClientCertificate;
import io.concordkv.edge.secure.ServerTls;
import io.concordkv.edge.wire.NetworkLimits;
import io.concordkv.server.grpc.GrpcConnection;
import io.concordkv.server.grpc.GrpcService;
import io.concordkv.server.http.Http2Requests;
import io.concordkv.server.http.HttpConnection;
import io.concordkv.server.http.HttpService;
import io.concordkv.tls.context.TlsFailure;
import io.grpc.Attributes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.timeout.ReadTimeoutHandler;
import io.netty.util.concurrent.Future;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Serves gRPC, HTTP/2 and HTTP/1.1 on the same port, with and without TLS. The first bytes of a
/// connection tell the protocol.
final class OnePort {
  /// The first bytes of every HTTP/2 connection. No HTTP/1.1 request starts with them.
  private static final byte[] HTTP_2 = {'P', 'R', 'I'};

  private OnePort() {}

  /// The error with which a TLS server ends a connection: "unexpected message". It tells a client
  /// that the port needs TLS.
  private static final byte[] NEEDS_TLS = {21, 3, 1, 0, 2, 2, 10};

  /// As a server in Go responds to it.
  private static final byte[] NEEDS_HTTPS =
      "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n"
          .getBytes(StandardCharsets.US_ASCII);

  /// Returns the first handler of a connection.
  ///
  /// @param grpc the gRPC service, or null if the port serves only HTTP
  /// @param listen tells whether the port has TLS
  /// @param tls certificates of a secure port
  static ChannelHandler open(
      HttpService http, @Nullable GrpcService grpc, ListenAddress listen, @Nullable ServerTls tls) {
    return new FirstBytes(http, grpc, listen.plain(), listen.secure() ? tls : null);
  }

  private static HttpServerCodec httpCodec() {
    return new HttpServerCodec(
        new HttpDecoderConfig()
            // Scripts end their lines with a line feed alone, which a server in Go accepts.
            .setStrictLineParsing(false)
            .setMaxInitialLineLength(NetworkLimits.HTTP_HEADER_BYTES)
            .setMaxHeaderSize(NetworkLimits.HTTP_HEADER_BYTES),
        NetworkLimits.HTTP_PIPELINE);
  }

  /// Detects the protocol, installs its handlers, and removes itself. With TLS, a second one
  /// detects the protocol of the decrypted bytes.
  private static final class FirstBytes extends ByteToMessageDecoder {
    private final HttpService http;
    private final @Nullable GrpcService grpc;
    private final boolean plain;

    /// Null if a connection must not begin TLS.
    private final @Nullable ServerTls tls;

    /// Adds the identity from the certificate of the client to the attributes of its calls.
    private UnaryOperator<Attributes> identify = UnaryOperator.identity();

    private @Nullable Future<?> silence;

    FirstBytes(
        HttpService http, @Nullable GrpcService grpc, boolean plain, @Nullable ServerTls tls) {
      this.http = http;
      this.grpc = grpc;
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
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      if (in.getByte(in.readerIndex()) == TlsFailure.FIRST_BYTE) {
        if (tls != null) {
          secure(context, tls);
          return;
        }
        // The client gets the response of HTTP to an invalid request.
        RefusedConnections.report(context.channel(), TlsFailure.UNEXPECTED_TLS);
      }
      int known = Math.min(in.readableBytes(), HTTP_2.length);
      for (int i = 0; i < known; i++) {
        if (in.getByte(in.readerIndex() + i) != HTTP_2[i]) {
          if (plain) {
            serveHttp1(context.pipeline());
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
        serveHttp2(context.pipeline());
      } else {
        refuse(context, in, NEEDS_TLS);
      }
    }

    private void secure(ChannelHandlerContext context, ServerTls certificates) {
      var handler = certificates.handler(context.channel());
      var decrypted = new FirstBytes(http, grpc, true, null);
      decrypted.identify = attributes -> certificates.identify(attributes, handler);
      var _ =
          handler
              .handshakeFuture()
              .addListener(done -> {
                if (!done.isSuccess()) {
                  RefusedConnections.reportHandshake(context.channel(), done.cause());
                }
              });
      var records = new TlsRecordBytes(http.paths().arrivals(), handler.handshakeFuture());
      context.pipeline().addAfter(context.name(), "records", records);
      context.pipeline().addAfter("records", "tls", handler);
      context.pipeline().addAfter("tls", "decrypted", decrypted);
      context.pipeline().remove(this);
    }

    /// A failed handshake or a reset. The connection cannot continue.
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var _ = context.close();
    }

    /// Responds to a client that does not use TLS on a port that needs it.
    private static void refuse(ChannelHandlerContext context, ByteBuf in, byte[] answer) {
      in.skipBytes(in.readableBytes());
      RefusedConnections.report(context.channel(), TlsFailure.MISSING_TLS);
      var _ =
          context
              .writeAndFlush(Unpooled.wrappedBuffer(answer))
              .addListener(ChannelFutureListener.CLOSE);
    }

    private void serveHttp1(ChannelPipeline pipeline) {
      ClientCertificate.keep(identify.apply(Attributes.EMPTY), pipeline.channel());
      pipeline.addLast(HttpConnection.DECODER, httpCodec());
      pipeline.addLast("silence", new ReadTimeoutHandler(NetworkLimits.HTTP_SILENCE_SECONDS));
      pipeline.addLast("http", new HttpConnection(http));
      pipeline.remove(this);
    }

    private void serveHttp2(ChannelPipeline pipeline) {
      var identity = identify.apply(Attributes.EMPTY);
      ClientCertificate.keep(identity, pipeline.channel());
      var arrivals = http.paths().arrivals().open(pipeline.channel());
      Http2ConnectionHandler handler;
      if (grpc == null) {
        handler = Http2Requests.alone(http, arrivals);
      } else {
        var attributes = ClientConnection.addTo(identity, pipeline.channel());
        handler = GrpcConnection.open(grpc, arrivals, attributes);
        Http2Requests.beside(handler, http, arrivals);
      }
      var streams = handler.connection().remote();
      pipeline.addLast("headers", new HeaderBlocks(arrivals, streams::lastStreamCreated));
      pipeline.addLast("pacing", new WritePacing());
      pipeline.addLast(handler);
      if (grpc == null) {
        pipeline.addLast(Http2Requests.closing(handler));
      }
      pipeline.remove(this);
    }
  }
}

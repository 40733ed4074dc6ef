package io.concordkv.transport.grpc;

import io.concordkv.tls.context.TlsContext;
import io.concordkv.tls.context.TlsFailure;
import io.grpc.ServerCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AsciiString;
import java.net.InetSocketAddress;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// TLS for gRPC connections between members. The server side uses internal classes of grpc-java, so
/// that the check of a certificate knows the address of the client.
final class SecureGrpc {
  private SecureGrpc() {}

  /// @param tls the TLS context, or null for a plain connection
  static NettyChannelBuilder channel(InetSocketAddress address, @Nullable TlsContext tls) {
    var builder = NettyChannelBuilder.forAddress(GrpcWire.nameless(address));
    return tls == null ? builder.usePlaintext() : builder.sslContext(tls);
  }

  /// @param tls the TLS context, or null for plain connections
  /// @param refusals receives the address and the reason of refused connections
  static ServerCredentials credentials(
      @Nullable TlsContext tls, BiConsumer<String, String> refusals) {
    var plain = InternalProtocolNegotiators.serverPlaintext();
    return InternalNettyServerCredentials.create(
        new InternalProtocolNegotiator.ProtocolNegotiator() {
          @Override
          public AsciiString scheme() {
            return plain.scheme();
          }

          @Override
          public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
            var next = plain.newHandler(grpc);
            return tls == null ? new Plain(refusals, next) : new Secure(tls, refusals, next);
          }

          @Override
          public void close() {
            plain.close();
          }
        });
  }

  /// Reports a peer that uses TLS. The handler of gRPC closes its connection.
  private static final class FirstByte extends ChannelInboundHandlerAdapter {
    private final BiConsumer<String, String> refusals;

    FirstByte(BiConsumer<String, String> refusals) {
      this.refusals = refusals;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (message instanceof ByteBuf bytes
          && bytes.isReadable()
          && bytes.getByte(bytes.readerIndex()) == TlsFailure.FIRST_BYTE) {
        refusals.accept(
            String.valueOf(context.channel().remoteAddress()), TlsFailure.UNEXPECTED_TLS);
      }
      context.pipeline().remove(this);
      context.fireChannelRead(message);
    }
  }

  private static final class Plain extends ChannelInboundHandlerAdapter {
    private final BiConsumer<String, String> refusals;
    private final ChannelHandler next;

    Plain(BiConsumer<String, String> refusals, ChannelHandler next) {
      this.refusals = refusals;
      this.next = next;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      context.pipeline().addBefore(context.name(), "first-byte", new FirstByte(refusals));
      context.pipeline().replace(this, "negotiation", next);
    }
  }

  /// Adds TLS below the handler of gRPC, and removes itself.
  private static final class Secure extends ChannelInboundHandlerAdapter {
    private final TlsContext tls;
    private final BiConsumer<String, String> refusals;
    private final ChannelHandler next;

    Secure(TlsContext tls, BiConsumer<String, String> refusals, ChannelHandler next) {
      this.tls = tls;
      this.refusals = refusals;
      this.next = next;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      var handler = tls.handler(context.channel());
      var remote = context.channel().remoteAddress();
      var _ =
          handler
              .handshakeFuture()
              .addListener(done -> {
                if (!done.isSuccess()) {
                  refusals.accept(String.valueOf(remote), TlsFailure.reason(done.cause()));
                }
              });
      context.pipeline().addBefore(context.name(), "tls", handler);
      context.pipeline().replace(this, "negotiation", next);
    }
  }
}

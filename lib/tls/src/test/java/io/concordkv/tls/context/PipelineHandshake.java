package io.concordkv.tls.context;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Connects two TLS handlers over loopback. The server sends one byte, and the client closes.
final class PipelineHandshake implements AutoCloseable {
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());

  /// One side of a closed connection.
  ///
  /// @param verdict [MemoryHandshake#ACCEPTED], or the reason of the failure
  record End(SslHandler handler, String verdict) {
    boolean isNative() {
      return handler.engine() instanceof ReferenceCountedOpenSslEngine;
    }
  }

  record Outcome(End client, End server) {}

  Outcome run(TlsContext client, TlsContext server) {
    return run(client::handler, server::handler);
  }

  Outcome run(Function<Channel, SslHandler> client, Function<Channel, SslHandler> server) {
    var dialing = new Party(client);
    var accepting = new Party(server);
    var listener =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .childHandler(accepting)
            .bind(InetAddress.getLoopbackAddress(), 0)
            .syncUninterruptibly()
            .channel();
    try {
      new Bootstrap()
          .group(loop)
          .channel(NioSocketChannel.class)
          .handler(dialing)
          .connect(listener.localAddress())
          .syncUninterruptibly();
      return new Outcome(dialing.end(), accepting.end());
    } finally {
      listener.close().syncUninterruptibly();
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // a failure closes the connection
  private static final class Party extends SimpleChannelInboundHandler<ByteBuf> {
    private final Function<Channel, SslHandler> factory;
    private final CompletableFuture<SslHandler> handler = new CompletableFuture<>();
    private final CompletableFuture<String> verdict = new CompletableFuture<>();
    private final CompletableFuture<Boolean> removed = new CompletableFuture<>();

    Party(Function<Channel, SslHandler> factory) {
      this.factory = factory;
    }

    End end() {
      removed.join();
      return new End(handler.resultNow(), verdict.getNow("closed without a reason"));
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      var tls = factory.apply(context.channel());
      tls.setHandshakeTimeout(2, TimeUnit.MINUTES);
      handler.complete(tls);
      context.pipeline().addFirst(tls);
      tls.handshakeFuture()
          .addListener(done -> {
            if (!done.isSuccess()) {
              verdict.complete(TlsFailure.reason(done.cause()));
            } else if (!tls.engine().getUseClientMode()) {
              verdict.complete(MemoryHandshake.ACCEPTED);
              context.writeAndFlush(Unpooled.wrappedBuffer(new byte[1]));
            }
          });
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf greeting) {
      verdict.complete(MemoryHandshake.ACCEPTED);
      context.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      verdict.complete(TlsFailure.reason(cause));
      context.close();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
      removed.complete(true);
    }
  }

  @Override
  public void close() {
    loop.shutdownGracefully(0, 1, TimeUnit.MINUTES).syncUninterruptibly();
  }
}

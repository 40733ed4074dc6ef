package io.concordkv.transport.tcp;

import io.concordkv.transport.Lane;
import io.concordkv.transport.peer.Accepted;
import io.concordkv.transport.peer.Handshake;
import io.concordkv.transport.peer.Line;
import io.concordkv.transport.peer.PeerConfig;
import io.concordkv.transport.peer.PeerTls;
import io.concordkv.transport.peer.Sockets;
import io.concordkv.transport.peer.Wire;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The TCP wire.
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes the connection
public final class TcpWire implements Wire {
  private static final WriteBufferWaterMark UNSENT_BYTES =
      new WriteBufferWaterMark(512 << 10, 1 << 20);

  private final Sockets sockets;
  private final PeerConfig config;
  private final PeerTls tls;
  private final List<Channel> listeners = new ArrayList<>();

  private final @Nullable EventLoop dataLoop;
  private final @Nullable Consumer<Runnable> dataThread;

  /// @param dataLoop the [thread for data][Wire#dataThread], or null
  public TcpWire(Sockets sockets, PeerConfig config, PeerTls tls, @Nullable EventLoop dataLoop) {
    this.dataLoop = dataLoop;
    dataThread = dataLoop == null ? null : task -> Sockets.execute(dataLoop, task);
    this.sockets = sockets;
    this.config = config;
    this.tls = tls;
  }

  @Override
  public InetSocketAddress listen(InetSocketAddress address, Accepted accepted) {
    var secure = tls.accepting(address);
    var bootstrap =
        new ServerBootstrap()
            .group(sockets.group())
            .channelFactory(accepted.listeners())
            .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, UNSENT_BYTES)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    if (secure != null) {
                      channel.pipeline().addLast(secure.handler(channel, false));
                    }
                    new TcpIncoming(
                            channel, sockets, dataLoop, peer -> tls.permitsReverse(address, peer))
                        .start(accepted);
                  }
                });
    sockets.listenOptions(bootstrap::option);
    sockets.acceptOptions(config.timeout(), bootstrap::childOption);
    var bind = bootstrap.bind(address).awaitUninterruptibly();
    if (!bind.isSuccess()) {
      throw new UncheckedIOException(
          "cannot listen for peers on " + address + ": " + bind.cause().getMessage(),
          new IOException(bind.cause()));
    }
    listeners.add(bind.channel());
    return (InetSocketAddress) bind.channel().localAddress();
  }

  @Override
  public Line dial(InetSocketAddress address, Handshake.Hello hello, Line.Events events) {
    var bootstrap =
        new Bootstrap()
            .group(sockets.group())
            .channel(sockets.dialing())
            .option(ChannelOption.WRITE_BUFFER_WATER_MARK, UNSENT_BYTES);
    sockets.dialOptions(config.timeout(), bootstrap::option);
    var loop = hello.lane() == Lane.DATA ? dataLoop : null;
    return TcpLine.dial(bootstrap, sockets, loop, address, tls, hello, events);
  }

  @Override
  public @Nullable Consumer<Runnable> dataThread() {
    return dataThread;
  }

  /// Runs `task` when the TLS handshake has ended, or at once without TLS. On a busy machine, the
  /// first handshakes of a JVM can take seconds. A new dial would only add to that work.
  static void afterTls(Channel channel, Runnable task) {
    var tls = channel.pipeline().get(SslHandler.class);
    if (tls == null) {
      task.run();
    } else {
      var _ = tls.handshakeFuture().addListener(_ -> task.run());
    }
  }

  @Override
  public void close() {
    listeners.forEach(listener -> listener.close().awaitUninterruptibly());
  }
}

package io.concordkv.transport.peer;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// The sockets of a transport and its two threads: one for all network traffic, one for name
/// lookups, which block. Uses epoll where available, otherwise NIO.
@SuppressWarnings("FutureReturnValueIgnored") // failures during the close do not matter
public final class Sockets implements AutoCloseable {
  /// Sets a socket option on a builder or bootstrap.
  public interface Options {
    <T> void set(ChannelOption<T> option, T value);
  }

  private final boolean epoll = Epoll.isAvailable();
  private final EventLoopGroup network =
      new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("concord-net", true), handler());
  private final DefaultEventExecutor names =
      new DefaultEventExecutor(new DefaultThreadFactory("concord-names", true));

  private IoHandlerFactory handler() {
    return epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
  }

  public EventLoopGroup group() {
    return network;
  }

  /// The single thread that owns all connections.
  public EventExecutor thread() {
    return network.next();
  }

  public Class<? extends Channel> dialing() {
    return epoll ? EpollSocketChannel.class : NioSocketChannel.class;
  }

  public Class<? extends ServerChannel> listening() {
    return epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
  }

  /// Sets the options of an outgoing connection.
  ///
  /// @param timeout limit for the dial and for the peer's TCP to acknowledge sent data
  public void dialOptions(Duration timeout, Options options) {
    int millis = Math.toIntExact(timeout.toMillis());
    options.set(ChannelOption.TCP_NODELAY, true);
    options.set(ChannelOption.SO_KEEPALIVE, true);
    options.set(ChannelOption.CONNECT_TIMEOUT_MILLIS, millis);
    if (epoll) {
      // After a partition, TCP waits up to minutes between retries. A new connection works at once.
      options.set(EpollChannelOption.TCP_USER_TIMEOUT, millis);
    }
  }

  /// Sets the options of an accepted connection.
  public void acceptOptions(Options options) {
    options.set(ChannelOption.TCP_NODELAY, true);
    options.set(ChannelOption.SO_KEEPALIVE, true);
  }

  /// Sets the options of a listening socket.
  public void listenOptions(Options options) {
    options.set(ChannelOption.SO_REUSEADDR, true);
    options.set(ChannelOption.SO_BACKLOG, 128);
  }

  /// Resolves the name in `address`. Calls `found`, or `failed` with the reason, on the transport's
  /// thread.
  void resolve(
      InetSocketAddress address, Consumer<InetSocketAddress> found, Consumer<String> failed) {
    names
        .submit(() -> InetAddress.getByName(address.getHostString()))
        .addListener((Future<InetAddress> lookUp) ->
            thread()
                .execute(() -> {
                  if (lookUp.isSuccess()) {
                    found.accept(new InetSocketAddress(lookUp.getNow(), address.getPort()));
                  } else {
                    failed.accept(String.valueOf(lookUp.cause().getMessage()));
                  }
                }));
  }

  /// Whether the peer's machine ended the connection, as opposed to a timeout.
  public static boolean brokenByPeer(Throwable cause) {
    var message = String.valueOf(cause.getMessage());
    return message.contains("Connection reset") || message.contains("Broken pipe");
  }

  /// Closes all sockets and waits for that, at most 2 seconds.
  @Override
  public void close() {
    names.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    network.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
  }
}

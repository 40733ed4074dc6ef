package io.concordkv.transport.peer;

import io.concordkv.base.env.Timer;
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
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.ThreadPerTaskExecutor;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import jdk.net.ExtendedSocketOptions;

/// The sockets of a transport and its threads: one for all network traffic, and one for each name
/// lookup in progress, since lookups block. Uses epoll where available, otherwise NIO.
@SuppressWarnings("FutureReturnValueIgnored") // failures during the close do not matter
public final class Sockets implements PeerHost {
  /// Sets a socket option on a builder or bootstrap.
  public interface Options {
    <T> void set(ChannelOption<T> option, T value);
  }

  /// The keep-alive probes of an idle connection within the timeout.
  private static final int PROBES = 3;

  private final boolean epoll = Epoll.isAvailable();
  private final EventLoopGroup network =
      new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("concord-net", true), handler());
  private final ThreadPerTaskExecutor names =
      new ThreadPerTaskExecutor(new DefaultThreadFactory("concord-names", true));

  /// The lookups in progress, which all lanes share. Owned by the network thread.
  private final Map<String, Future<InetAddress[]>> lookups = new HashMap<>();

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

  static Class<? extends ServerChannel> listenerType() {
    return Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
  }

  @Override
  public void post(Runnable task) {
    thread().execute(task);
  }

  @Override
  public void run(Runnable task) {
    if (thread().inEventLoop()) {
      task.run();
    } else {
      execute(thread(), task);
    }
  }

  /// Posts a task to a thread that may have ended, together with its connections.
  public static void execute(EventExecutor thread, Runnable task) {
    try {
      thread.execute(task);
    } catch (RejectedExecutionException closed) {
      // Nobody waits for the task any more.
    }
  }

  @Override
  public Timer after(Duration delay, Runnable task) {
    var scheduled = thread().schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    return () -> scheduled.cancel(false);
  }

  @Override
  public void await(Runnable task) {
    thread().submit(task).awaitUninterruptibly();
  }

  /// Sets the options of an outgoing connection.
  ///
  /// @param timeout limit for the dial and for the peer's TCP to acknowledge sent data
  public void dialOptions(Duration timeout, Options options) {
    acceptOptions(timeout, options);
    options.set(ChannelOption.CONNECT_TIMEOUT_MILLIS, Math.toIntExact(timeout.toMillis()));
  }

  /// Sets the options of an accepted connection.
  ///
  /// @param timeout limit for the peer's TCP to acknowledge sent data, or the probes of an idle
  ///   connection
  public void acceptOptions(Duration timeout, Options options) {
    acceptOptions(options);
    // A machine that fails or moves closes no connection. Without probes, an idle one would stay,
    // and its dialer would open no new one for the reverse direction.
    int seconds = Math.clamp(timeout.toSeconds() / PROBES, 1, Short.MAX_VALUE);
    if (epoll) {
      options.set(EpollChannelOption.TCP_KEEPIDLE, seconds);
      options.set(EpollChannelOption.TCP_KEEPINTVL, seconds);
      // After a partition, TCP waits up to minutes between retries. A new connection works at once.
      options.set(EpollChannelOption.TCP_USER_TIMEOUT, Math.toIntExact(timeout.toMillis()));
    } else {
      options.set(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE), seconds);
      options.set(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL), seconds);
      options.set(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT), PROBES);
    }
  }

  /// Sets the options of all connections that do not depend on the timeout.
  public void acceptOptions(Options options) {
    options.set(ChannelOption.TCP_NODELAY, true);
    options.set(ChannelOption.SO_KEEPALIVE, true);
  }

  /// Sets the options of a listening socket.
  public void listenOptions(Options options) {
    options.set(ChannelOption.SO_REUSEADDR, true);
    options.set(ChannelOption.SO_BACKLOG, 128);
  }

  @Override
  public void resolve(
      InetSocketAddress address, Consumer<List<InetSocketAddress>> found, Consumer<String> failed) {
    var name = address.getHostString();
    var lookup = lookups.computeIfAbsent(name, this::lookUp);
    lookup.addListener(_ -> {
      lookups.remove(name, lookup);
      if (lookup.isSuccess()) {
        var all = Stream.of(lookup.getNow());
        found.accept(all.map(each -> new InetSocketAddress(each, address.getPort())).toList());
      } else {
        failed.accept(String.valueOf(lookup.cause().getMessage()));
      }
    });
  }

  /// The result is set on the network thread, so that no listener runs within [#resolve].
  private Future<InetAddress[]> lookUp(String name) {
    Promise<InetAddress[]> result = thread().newPromise();
    names.execute(() -> {
      Runnable report;
      try {
        var all = InetAddress.getAllByName(name);
        report = () -> result.setSuccess(all);
      } catch (UnknownHostException | RuntimeException e) {
        report = () -> result.setFailure(e);
      }
      execute(thread(), report);
    });
    return result;
  }

  /// Whether the peer's machine ended the connection, as opposed to a timeout.
  public static boolean brokenByPeer(Throwable cause) {
    var message = String.valueOf(cause.getMessage());
    return message.contains("Connection reset") || message.contains("Broken pipe");
  }

  /// Closes all sockets and waits for that, at most 2 seconds.
  @Override
  public void close() {
    network.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
  }
}

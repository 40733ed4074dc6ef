package io.concordkv.server;

import io.concordkv.base.Check;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Timer;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.RejectedExecutionHandlers;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import jdk.net.ExtendedSocketOptions;

/// The threads that read and write client connections. Each connection stays on one of them, and
/// the first one also runs the posted tasks. They use epoll where the platform has it.
///
/// A node can run on that thread ([io.concordkv.base.real.RealEnv#on]). A request then passes from
/// the socket to the node and back without waking another thread, which would cost more than the
/// rest of a small request. With many cores, separate threads have a higher throughput.
public final class IoLoop implements Scheduler, AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  /// The time that tasks may take before the thread looks for requests again. Long work runs as a
  /// chain of short tasks, and Netty would otherwise run it for a second.
  private static final long MOST_MILLIS_OF_TASKS = 10;

  private final EventLoopGroup group;
  private final EventLoop thread;
  private final boolean epoll = Epoll.isAvailable();
  private final Consumer<Throwable> fatal;

  private IoLoop(int threads, Consumer<Throwable> fatal) {
    this.fatal = fatal;
    IoHandlerFactory handlers = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    group = new Threads(threads, handlers);
    thread = group.next();
  }

  private static final class Threads extends MultiThreadIoEventLoopGroup {
    Threads(int count, IoHandlerFactory handlers) {
      super(count, new DefaultThreadFactory("concord-io", true), handlers);
    }

    @Override
    protected IoEventLoop newChild(
        Executor executor, IoHandlerFactory handlers, Object... arguments) {
      return new BalancedLoop(this, executor, handlers);
    }
  }

  /// After long reads, runs all waiting tasks. In a fixed time, a flood would add tasks faster than
  /// they run (receive livelock), and its calls would expire before admission sees them. Later
  /// tasks get no more time: the flood would then wait unnoticed in its sockets.
  private static final class BalancedLoop extends SingleThreadIoEventLoop {
    private long ioNanos;

    BalancedLoop(Threads group, Executor executor, IoHandlerFactory handlers) {
      super(
          group,
          executor,
          handlers,
          Integer.MAX_VALUE,
          RejectedExecutionHandlers.reject(),
          MOST_MILLIS_OF_TASKS);
    }

    @Override
    protected int runIo() {
      if (!hasTasks()) {
        // It may block, which is no work.
        ioNanos = 0;
        return super.runIo();
      }
      long startNanos = System.nanoTime();
      int handled = super.runIo();
      ioNanos = System.nanoTime() - startNanos;
      return handled;
    }

    @Override
    protected boolean runAllTasks(long timeoutNanos) {
      for (int left = ioNanos > timeoutNanos ? pendingTasks() : 0; left > 0; left--) {
        var task = pollTask();
        if (task != null) {
          safeExecute(task);
        }
      }
      return super.runAllTasks(timeoutNanos);
    }
  }

  /// Starts one thread. An exception that escapes a posted task goes to `fatal`, which must end the
  /// node.
  public static IoLoop open(Consumer<Throwable> fatal) {
    return open(1, fatal);
  }

  /// Starts `threads` threads. An exception that escapes a posted task goes to `fatal`, which must
  /// end the node.
  public static IoLoop open(int threads, Consumer<Throwable> fatal) {
    Check.that(threads > 0, "a loop needs a thread");
    return new IoLoop(threads, fatal);
  }

  @Override
  public void post(Runnable task) {
    if (!thread.isShuttingDown()) {
      thread.execute(() -> run(task));
    }
  }

  @Override
  public Timer after(Duration delay, Runnable task) {
    var timer = thread.schedule(() -> run(task), delay.toNanos(), TimeUnit.NANOSECONDS);
    return () -> timer.cancel(false);
  }

  void schedule(Duration delay, Runnable task) {
    var _ = after(delay, task);
  }

  private void run(Runnable task) {
    try {
      task.run();
    } catch (Throwable escaped) {
      fatal.accept(escaped);
    }
  }

  /// The thread of the posted tasks.
  public EventLoop thread() {
    return thread;
  }

  EventLoopGroup group() {
    return group;
  }

  /// The type of the channel that listens at an address.
  Class<? extends ServerChannel> channel(ListenAddress listen) {
    if (listen.address() instanceof UnixDomainSocketAddress) {
      return epoll ? EpollServerDomainSocketChannel.class : NioServerDomainSocketChannel.class;
    }
    return epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
  }

  /// The options for the silence before the first keep-alive probe of TCP, and between probes.
  List<ChannelOption<Integer>> keepAliveSeconds() {
    return epoll
        ? List.of(EpollChannelOption.TCP_KEEPIDLE, EpollChannelOption.TCP_KEEPINTVL)
        : List.of(
            NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE),
            NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL));
  }

  /// The type of the channel that connects to another node.
  Class<? extends Channel> connecting() {
    return epoll ? EpollSocketChannel.class : NioSocketChannel.class;
  }

  /// The address in the form that [#channel] binds.
  SocketAddress bindable(ListenAddress listen) {
    return epoll && listen.address() instanceof UnixDomainSocketAddress unix
        ? new DomainSocketAddress(unix.getPath().toString())
        : listen.address();
  }

  @Override
  public void close() {
    group
        .shutdownGracefully(0, PATIENCE.toNanos(), TimeUnit.NANOSECONDS)
        .awaitUninterruptibly(PATIENCE.toMillis());
  }
}

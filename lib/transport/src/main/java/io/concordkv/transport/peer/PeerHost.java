package io.concordkv.transport.peer;

import io.concordkv.base.env.Scheduler;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Consumer;

/// The thread that owns the connections of a [PeerTransport], and the name service. [Sockets] is
/// the real one; the simulator has its own.
public interface PeerHost extends Scheduler, AutoCloseable {
  /// Looks up all addresses of the name in `address`, without blocking. Later calls `found`, or
  /// `failed` with the reason, on this thread.
  void resolve(
      InetSocketAddress address, Consumer<List<InetSocketAddress>> found, Consumer<String> failed);

  /// Runs `task` at once on this thread, and posts it from another one. After the close, it is
  /// dropped.
  default void run(Runnable task) {
    task.run();
  }

  /// Runs `task` on this thread, and waits for its end.
  void await(Runnable task);

  @Override
  void close();
}

package io.concordkv.transport.peer;

import java.net.InetSocketAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The protocol-specific part of a transport, implemented for TCP and gRPC. All calls and callbacks
/// run on the thread of the [PeerHost], except [#listen] and [#close].
public interface Wire extends AutoCloseable {
  /// Creates a wire. The caller closes the sockets after it.
  interface Maker {
    Wire on(Sockets sockets, PeerConfig config);
  }

  /// Binds another port and passes each connection to `accepted`. Blocks; returns the bound
  /// address. Throws [java.io.UncheckedIOException] if the port is not available.
  InetSocketAddress listen(InetSocketAddress address, Accepted accepted);

  /// Dials and sends the hello. Returns at once; `events` reports the progress.
  Line dial(InetSocketAddress address, Handshake.Hello hello, Line.Events events);

  /// The thread to which a connection of the data lane moves after its welcome, or null if it
  /// stays. That thread reports reads, and writes frames; all other events return to the host.
  default @Nullable Consumer<Runnable> dataThread() {
    return null;
  }

  /// Stops accepting connections and releases the wire's resources. Blocks for a bounded time.
  @Override
  void close();
}

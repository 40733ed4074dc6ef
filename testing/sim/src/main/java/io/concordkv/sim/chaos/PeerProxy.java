package io.concordkv.sim.chaos;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Proxy for the peer port of one node. It forwards data as the links allow. Every connection
/// between nodes begins with a greeting that contains the id of the sender (docs/formats/frame.md).
/// So all nodes can use the same address of the proxy. A node that wants to join first sends an
/// HTTP request, which the proxy forwards.
final class PeerProxy implements AutoCloseable {
  private static final int HELLO_BYTES = 35;
  private static final int FROM_AT = 15;
  private static final int GET = 'G' << 24 | 'E' << 16 | 'T' << 8 | ' ';
  private static final int BUFFER_BYTES = 64 << 10;

  private final ServerSocket door;
  private final int target;
  private final LongFunction<@Nullable PeerLink> linkFrom;
  private final PeerLink questions = new PeerLink();
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();

  /// @param target the node's own peer port
  /// @param linkFrom returns the link from a member, by its id; null if the id is not a member's
  PeerProxy(int target, LongFunction<@Nullable PeerLink> linkFrom) {
    this.target = target;
    this.linkFrom = linkFrom;
    try {
      door = new ServerSocket(0, 128, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Thread.ofPlatform().daemon().name("proxy-" + target).start(this::accept);
  }

  int port() {
    return door.getLocalPort();
  }

  private void accept() {
    while (!door.isClosed()) {
      try {
        var caller = door.accept();
        open.add(caller);
        Thread.ofVirtual().start(() -> serve(caller));
      } catch (IOException closed) {
        return;
      }
    }
  }

  private void serve(Socket caller) {
    try (caller) {
      caller.setTcpNoDelay(true);
      var hello = new byte[HELLO_BYTES];
      new DataInputStream(caller.getInputStream()).readFully(hello);
      var link =
          ByteBuffer.wrap(hello).getInt() == GET
              ? questions
              : linkFrom.apply(ByteBuffer.wrap(hello).getLong(FROM_AT));
      if (link == null) {
        return;
      }
      long resets = link.resets();
      link.opened(caller);
      if (!link.pass(HELLO_BYTES, resets)) {
        return;
      }
      try (var node = new Socket(InetAddress.getLoopbackAddress(), target)) {
        open.add(node);
        link.opened(node);
        node.setTcpNoDelay(true);
        node.getOutputStream().write(hello);
        // The other direction carries the reply to the greeting, and frames if the node cannot
        // dial.
        var back = Thread.ofVirtual().start(() -> pump(node, caller, link, resets));
        pump(caller, node, link, resets);
        back.join();
      }
    } catch (IOException | InterruptedException broken) {
      // Both ends detect the broken connection, and the node connects again.
    } finally {
      open.remove(caller);
    }
  }

  private void pump(Socket from, Socket to, PeerLink link, long resets) {
    var buffer = new byte[BUFFER_BYTES];
    try {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int read = in.read(buffer); read > 0; read = in.read(buffer)) {
        if (!link.pass(read, resets)) {
          break;
        }
        out.write(buffer, 0, read);
      }
    } catch (IOException | InterruptedException broken) {
      // One end is closed, so close the other end, too.
    }
    link.closed(from);
    link.closed(to);
    quietlyClose(from);
    quietlyClose(to);
  }

  private void quietlyClose(Socket socket) {
    open.remove(socket);
    try {
      socket.close();
    } catch (IOException gone) {
      // The socket is already closed.
    }
  }

  @Override
  public void close() {
    try {
      door.close();
    } catch (IOException gone) {
      // The socket is already closed.
    }
    open.forEach(this::quietlyClose);
  }
}

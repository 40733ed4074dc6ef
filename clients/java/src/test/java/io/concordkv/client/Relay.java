package io.concordkv.client;

import io.concordkv.client.internal.thread.ClientThreads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/// Forwards connections to a server. While it is frozen, connections stay open without any traffic,
/// as with a stopped process.
final class Relay implements AutoCloseable {
  private final ServerSocket listener;
  private final int target;
  private final List<Socket> sockets = new ArrayList<>();
  private boolean frozen;

  Relay(int target) throws IOException {
    this.target = target;
    this.listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    ClientThreads.start("relay", this::accept);
  }

  String endpoint() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  synchronized void freeze() {
    frozen = true;
  }

  synchronized void thaw() {
    frozen = false;
    notifyAll();
  }

  private synchronized void awaitThaw() throws IOException {
    while (frozen) {
      try {
        wait();
      } catch (InterruptedException e) {
        throw new IOException(e);
      }
    }
  }

  private void accept() {
    try {
      while (true) {
        var client = listener.accept();
        awaitThaw();
        var server = new Socket(InetAddress.getLoopbackAddress(), target);
        synchronized (sockets) {
          sockets.add(client);
          sockets.add(server);
        }
        ClientThreads.start("relay", () -> pass(client, server));
        ClientThreads.start("relay", () -> pass(server, client));
      }
    } catch (IOException closed) {
      // The test is over.
    }
  }

  private void pass(Socket from, Socket to) {
    var buffer = new byte[1 << 16];
    try (from;
        to) {
      while (true) {
        int count = from.getInputStream().read(buffer);
        if (count < 0) {
          return;
        }
        awaitThaw();
        to.getOutputStream().write(buffer, 0, count);
      }
    } catch (IOException broken) {
      // Closing the sockets notifies both ends.
    }
  }

  @Override
  public void close() {
    thaw();
    try {
      listener.close();
      synchronized (sockets) {
        for (var socket : sockets) {
          socket.close();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

package io.concordkv.client;

import io.concordkv.client.internal.thread.ClientThreads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;

/// A server that accepts connections but does not speak gRPC, or sends nothing.
final class RawServer implements AutoCloseable {
  private final ServerSocket listener;

  private RawServer(ServerSocket listener) {
    this.listener = listener;
  }

  /// Accepts connections like a stopped process: the kernel accepts them, and no response follows.
  static RawServer silent() {
    try {
      return new RawServer(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Sends these characters to each client, each as a byte, and closes the connection.
  static RawServer greeting(String bytes) {
    var server = silent();
    ClientThreads.start("raw-server", () -> server.greet(bytes));
    return server;
  }

  private void greet(String bytes) {
    try {
      while (true) {
        try (var client = listener.accept()) {
          client.getOutputStream().write(bytes.getBytes(StandardCharsets.ISO_8859_1));
          client.shutdownOutput();
          var _ = client.getInputStream().readAllBytes();
        }
      }
    } catch (IOException closed) {
      // The test is over.
    }
  }

  String endpoint() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

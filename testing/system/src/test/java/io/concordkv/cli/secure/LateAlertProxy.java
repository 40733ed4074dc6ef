package io.concordkv.cli.secure;

import io.netty.handler.ssl.OpenSsl;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.concurrent.CountDownLatch;

/// Forwards TLS connections. All that clients send after their first record waits until the server
/// has responded on two connections. So a reconnect overtakes the alert of a failed handshake.
final class LateAlertProxy implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

  /// Without BoringSSL, the first handshake succeeds, and no second connection follows.
  private final CountDownLatch responses = new CountDownLatch(OpenSsl.isAvailable() ? 2 : 1);

  private interface Transfer {
    void run() throws IOException, InterruptedException;
  }

  LateAlertProxy(int target) throws IOException {
    start(() -> {
      while (!listener.isClosed()) {
        var client = listener.accept();
        start(() -> forward(client, target));
      }
    });
  }

  int port() {
    return listener.getLocalPort();
  }

  private void forward(Socket client, int target) throws IOException, InterruptedException {
    try (client;
        var server = new Socket(InetAddress.getLoopbackAddress(), target)) {
      forwardRecord(client, server.getOutputStream());
      forwardRecord(server, client.getOutputStream());
      responses.countDown();
      start(() -> server.getInputStream().transferTo(client.getOutputStream()));
      responses.await();
      client.getInputStream().transferTo(server.getOutputStream());
    }
  }

  private static void forwardRecord(Socket from, OutputStream to) throws IOException {
    var header = from.getInputStream().readNBytes(5);
    to.write(header);
    to.write(from.getInputStream().readNBytes(ByteBuffer.wrap(header).getChar(3)));
  }

  private static void start(Transfer transfer) {
    Thread.startVirtualThread(() -> {
      try {
        transfer.run();
      } catch (IOException | InterruptedException closed) {
        // One side has ended the connection.
      }
    });
  }

  @Override
  public void close() throws IOException {
    listener.close();
    while (responses.getCount() > 0) {
      responses.countDown();
    }
  }
}

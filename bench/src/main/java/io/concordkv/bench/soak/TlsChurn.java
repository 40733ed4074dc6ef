package io.concordkv.bench.soak;

import io.concordkv.tls.context.TlsContext;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;

/// Renews the members' certificate, and opens many short TLS connections. Each holds native memory
/// that no garbage collection frees.
final class TlsChurn {
  private static final int RENEWALS = 4;
  private static final int COMPLETE_CONNECTIONS = 10;
  private static final int ABANDONED_CONNECTIONS = 100;
  private static final int TIMEOUT_MILLIS = (int) SoakCluster.PATIENCE.toMillis();
  private static final byte[] PARTIAL_HELLO = {0x16, 3, 1, 2, 0, 1};
  private static final byte[] REQUEST =
      "GET /version HTTP/1.1\r\nHost: soak\r\nConnection: close\r\n\r\n"
          .getBytes(StandardCharsets.US_ASCII);

  private TlsChurn() {}

  static void run(SoakCluster cluster) throws IOException {
    var tls = TlsContext.client(cluster.tls("root"), "127.0.0.1", false, System.err::println);
    for (int renewal = 0; renewal < RENEWALS; renewal++) {
      cluster.renewCertificate();
      for (var member : cluster.clientUrls()) {
        for (int i = 0; i < COMPLETE_CONNECTIONS; i++) {
          request(tls, member);
        }
        for (int i = 0; i < ABANDONED_CONNECTIONS; i++) {
          abandon(member);
        }
      }
    }
  }

  private static void request(TlsContext tls, URI member) throws IOException {
    try (var socket =
        tls.java().getSocketFactory().createSocket(member.getHost(), member.getPort())) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.setTcpNoDelay(true);
      socket.getOutputStream().write(REQUEST);
      var response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (!response.startsWith("HTTP/1.1 200")) {
        throw new IllegalStateException(member + " has responded with: " + response);
      }
    }
  }

  private static void abandon(URI member) throws IOException {
    try (var socket = new Socket(member.getHost(), member.getPort())) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.getOutputStream().write(PARTIAL_HELLO);
      socket.shutdownOutput();
      var _ = socket.getInputStream().readAllBytes();
    }
  }
}

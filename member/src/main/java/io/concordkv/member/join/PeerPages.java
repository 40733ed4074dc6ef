package io.concordkv.member.join;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.member.options.PeerWire;
import io.concordkv.tls.context.TlsContext;
import io.concordkv.transport.grpc.GrpcMembers;
import io.concordkv.transport.peer.Roster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Reads a page at the peer port of another process, without being a member.
public final class PeerPages {
  /// Time limit of a request. On a slow processor, the first TLS connection of a process takes
  /// seconds.
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private PeerPages() {}

  /// Blocks.
  ///
  /// @param address resolved
  /// @param tls the TLS context, or null if the port is plain
  public static Roster.Page read(
      PeerWire wire, InetSocketAddress address, @Nullable TlsContext tls, String path)
      throws IOException, InterruptedException {
    return switch (wire) {
      case TCP -> overHttp(address, tls, path);
      case GRPC -> GrpcMembers.ask(address, PATIENCE, tls, path);
    };
  }

  private static Roster.Page overHttp(
      InetSocketAddress address, @Nullable TlsContext tls, String path)
      throws IOException, InterruptedException {
    // The IP address stands for the host name: the HTTP client refuses names with an underscore.
    var url =
        new NetworkUrl(
            tls == null ? "http" : "https",
            address.getAddress().getHostAddress(),
            address.getPort(),
            "");
    var builder =
        HttpClient.newBuilder().connectTimeout(PATIENCE).version(HttpClient.Version.HTTP_1_1);
    if (tls != null) {
      builder.sslContext(tls.java());
    }
    try (var http = builder.build()) {
      var request = HttpRequest.newBuilder(URI.create(url + path)).timeout(PATIENCE).build();
      var answer = http.send(request, HttpResponse.BodyHandlers.ofString());
      var cluster =
          answer
              .headers()
              .firstValue("X-Etcd-Cluster-Id")
              .orElseThrow(() -> new IOException("it is not a peer port"));
      return Roster.Page.withoutProbes(Long.parseUnsignedLong(cluster, 16), answer.body());
    }
  }
}

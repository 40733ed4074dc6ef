package io.concordkv.transport.peer;

import io.concordkv.tls.TlsProtocols;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.IssuedCertificate;
import io.concordkv.tls.context.TlsContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// Mutual TLS on all connections, with one certificate for all members.
public final class TestTls implements PeerTls {
  /// AES is slow until the optimizing compiler has seen it, which a busy machine delays.
  private static final TlsProtocols FAST =
      TlsProtocols.DEFAULT
          .withVersions(List.of("TLSv1.3"))
          .withCipherSuites(List.of("TLS_CHACHA20_POLY1305_SHA256"));

  public static final TestTls ALL = new TestTls();

  private final TlsSettings settings;

  private TestTls() {
    var now = Instant.now();
    var issued =
        IssuedCertificate.issue(
            new IssuedCertificate.Request(
                "member",
                "test",
                List.of("127.0.0.1", "localhost"),
                now.minus(Duration.ofHours(1)),
                now.plus(Duration.ofHours(1)),
                true),
            null);
    try {
      var directory = Files.createTempDirectory("tls");
      var certificate = Files.writeString(directory.resolve("cert.pem"), issued.pem());
      var key = Files.writeString(directory.resolve("key.pem"), issued.keyPem());
      for (var file : List.of(directory, certificate, key)) {
        file.toFile().deleteOnExit();
      }
      settings =
          TlsSettings.DEFAULT
              .withCertificate(certificate.toString(), key.toString())
              .withAuthorities(certificate.toString())
              .withAddressChecked(true)
              .withProtocols(FAST);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public TlsContext accepting(InetSocketAddress listen) {
    return TlsContext.server(settings, true, _ -> {}).preferNative(_ -> {}, _ -> {});
  }

  /// The context of a port that asks for no certificate.
  TlsContext acceptingAnybody() {
    return TlsContext.server(settings, false, _ -> {}).preferNative(_ -> {}, _ -> {});
  }

  @Override
  public TlsContext dialing(InetSocketAddress peer) {
    return TlsContext.client(settings, peer.getHostString(), true, _ -> {})
        .preferNative(_ -> {}, _ -> {});
  }
}

package io.concordkv.bench;

import io.concordkv.tls.context.IssuedCertificate;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/// The files for mutual TLS: one RSA 2048 certificate for members and clients, and its CA.
record BenchCertificates(Path authority, Path certificate, Path key) {
  static BenchCertificates write(Path directory) throws IOException, GeneralSecurityException {
    Files.createDirectories(directory);
    var authority = IssuedCertificate.issue(request("authority", true), null);
    var rsa = KeyPairGenerator.getInstance("RSA");
    rsa.initialize(2048);
    var leaf = IssuedCertificate.issue(request("bench", false), rsa.generateKeyPair(), authority);
    return new BenchCertificates(
        Files.writeString(directory.resolve("ca.pem"), authority.pem()),
        Files.writeString(directory.resolve("bench.pem"), leaf.pem()),
        Files.writeString(directory.resolve("bench.key"), leaf.keyPem()));
  }

  private static IssuedCertificate.Request request(String name, boolean authority) {
    var now = Instant.now();
    return new IssuedCertificate.Request(
        name, "", List.of("127.0.0.1"), now, now.plus(Duration.ofDays(1)), authority);
  }

  List<String> serverFlags() {
    return Stream.of("--", "--peer-")
        .flatMap(side ->
            Stream.of(
                side + "cert-file=" + certificate,
                side + "key-file=" + key,
                side + "trusted-ca-file=" + authority,
                side + "client-cert-auth"))
        .toList();
  }

  /// Returns a context without sessions to resume.
  SslContext newClient() {
    try {
      return GrpcSslContexts.forClient()
          .trustManager(authority.toFile())
          .keyManager(certificate.toFile(), key.toFile())
          .build();
    } catch (SSLException e) {
      throw new IllegalStateException(e);
    }
  }
}

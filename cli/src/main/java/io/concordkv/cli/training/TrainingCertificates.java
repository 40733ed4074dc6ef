package io.concordkv.cli.training;

import io.concordkv.tls.IssuedCertificate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/// The PEM files of a training run: an authority, and one certificate for all servers and clients.
public record TrainingCertificates(Path authority, Path certificate, Path key) {
  private static final Duration VALIDITY = Duration.ofHours(1);

  /// Creates `directory` with new certificates for 127.0.0.1.
  public static TrainingCertificates in(Path directory) throws IOException {
    var authority = IssuedCertificate.issue(request("authority", List.of(), true), null);
    var own = IssuedCertificate.issue(request("member", List.of("127.0.0.1"), false), authority);
    Files.createDirectories(directory);
    return new TrainingCertificates(
        Files.writeString(directory.resolve("authority.pem"), authority.pem()),
        Files.writeString(directory.resolve("certificate.pem"), own.pem()),
        Files.writeString(directory.resolve("key.pem"), own.keyPem()));
  }

  private static IssuedCertificate.Request request(
      String name, List<String> hosts, boolean authority) {
    var now = Instant.now();
    return new IssuedCertificate.Request(
        name, "training", hosts, now.minus(VALIDITY), now.plus(VALIDITY), authority);
  }

  /// The flags of a server that demands certificates from clients and peers.
  public List<String> serverFlags() {
    return Stream.of("--", "--peer-")
        .flatMap(start ->
            Stream.of(
                start + "trusted-ca-file=" + authority,
                start + "cert-file=" + certificate,
                start + "key-file=" + key,
                start + "client-cert-auth"))
        .toList();
  }

  public List<String> clientFlags() {
    return List.of("--cacert=" + authority, "--cert=" + certificate, "--key=" + key);
  }
}

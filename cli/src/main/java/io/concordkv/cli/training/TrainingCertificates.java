package io.concordkv.cli.training;

import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.IssuedCertificate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/// The files for mutual TLS in a training run: an authority, an RSA key and an EC key.
public final class TrainingCertificates {
  private static final int RSA_BITS = 2048;
  private static final List<String> KINDS = List.of("rsa", "ec");

  private final Path directory;

  private TrainingCertificates(Path directory) {
    this.directory = directory;
  }

  /// Writes the files into `directory`.
  public static TrainingCertificates write(Path directory) throws IOException {
    var files = new TrainingCertificates(Files.createDirectories(directory));
    var authority = IssuedCertificate.issue(request("authority", true), null);
    files.write("ca", authority);
    files.write("ec", IssuedCertificate.issue(request("ec", false), authority));
    try {
      var rsa = KeyPairGenerator.getInstance("RSA");
      rsa.initialize(RSA_BITS);
      files.write(
          "rsa", IssuedCertificate.issue(request("rsa", false), rsa.generateKeyPair(), authority));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("each JDK has RSA", e);
    }
    return files;
  }

  private static IssuedCertificate.Request request(String name, boolean authority) {
    var now = Instant.now();
    return new IssuedCertificate.Request(
        name, "training", List.of("127.0.0.1"), now, now.plus(Duration.ofHours(1)), authority);
  }

  private void write(String name, IssuedCertificate issued) throws IOException {
    Files.writeString(directory.resolve(name + ".pem"), issued.pem());
    Files.writeString(directory.resolve(name + ".key"), issued.keyPem());
  }

  /// The flags of a member. The kinds of keys alternate.
  public List<String> serverFlags(int member) {
    var own = directory.resolve(KINDS.get(member % KINDS.size()));
    return Stream.of("--", "--peer-")
        .flatMap(side ->
            Stream.of(
                side + "cert-file=" + own + ".pem",
                side + "key-file=" + own + ".key",
                side + "trusted-ca-file=" + directory.resolve("ca.pem"),
                side + "client-cert-auth"))
        .toList();
  }

  /// The flags of a command. The kinds of keys alternate with `number`.
  static List<String> commandFlags(Path directory, int number) {
    var own = directory.resolve(KINDS.get(number % KINDS.size()));
    return List.of(
        "--cert=" + own + ".pem",
        "--key=" + own + ".key",
        "--cacert=" + directory.resolve("ca.pem"));
  }

  static TlsSettings clientSettings(Path directory) {
    return TlsSettings.DEFAULT
        .withCertificate(
            directory.resolve("rsa.pem").toString(), directory.resolve("rsa.key").toString())
        .withAuthorities(directory.resolve("ca.pem").toString());
  }
}

package io.concordkv.cli.cluster;

import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.IssuedCertificate;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The files of an authority, of a certificate for all servers, and of the names `client` and
/// `root`.
public final class ClusterCertificates {
  private final Path directory;
  private IssuedCertificate authority;

  public ClusterCertificates(Path directory) {
    this.directory = directory;
    authority = issueAll("authority");
  }

  /// Replaces all certificates by those of another authority, and trusts only that one.
  public void replace() {
    authority = issueAll("other authority");
  }

  /// Returns the settings of a client with this common name, whose files it writes if needed.
  public synchronized TlsSettings settingsOf(String name) {
    if (!Files.exists(directory.resolve(name + ".pem"))) {
      write(name, issue(name, authority));
    }
    return clientSettings().withCertificate(file(name + ".pem"), file(name + ".key"));
  }

  private IssuedCertificate issueAll(String authorityName) {
    var issuer = issue(authorityName, null);
    write("authority", issuer);
    write("server", issue("server", issuer));
    write("client", issue("client", issuer));
    write("root", issue("root", issuer));
    return issuer;
  }

  /// Replaces the certificate of `client` by one for these keys.
  public void rekeyClient(KeyPair keys) {
    write("client", IssuedCertificate.issue(request("client", false), keys, authority));
  }

  private static IssuedCertificate issue(String name, @Nullable IssuedCertificate issuer) {
    return IssuedCertificate.issue(request(name, issuer == null), issuer);
  }

  private static IssuedCertificate.Request request(String name, boolean authority) {
    var now = Instant.now();
    return new IssuedCertificate.Request(
        name,
        "test",
        List.of("127.0.0.1", "localhost"),
        now.minus(Duration.ofHours(1)),
        now.plus(Duration.ofHours(1)),
        authority);
  }

  private void write(String name, IssuedCertificate issued) {
    try {
      Files.writeString(directory.resolve(name + ".pem"), issued.pem());
      Files.writeString(directory.resolve(name + ".key"), issued.keyPem());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public String file(String name) {
    return directory.resolve(name).toString();
  }

  public List<String> serverFlags() {
    var flags = new ArrayList<>(List.of("--client-cert-auth", "--peer-client-cert-auth"));
    for (var prefix : List.of("--", "--peer-")) {
      flags.add(prefix + "cert-file=" + file("server.pem"));
      flags.add(prefix + "key-file=" + file("server.key"));
      flags.add(prefix + "trusted-ca-file=" + file("authority.pem"));
    }
    return flags;
  }

  /// Returns the flags of a client program.
  public List<String> clientFlags() {
    return List.of(
        "--cacert=" + file("authority.pem"),
        "--cert=" + file("client.pem"),
        "--key=" + file("client.key"));
  }

  public TlsSettings clientSettings() {
    return TlsSettings.DEFAULT
        .withAuthorities(file("authority.pem"))
        .withCertificate(file("client.pem"), file("client.key"));
  }
}

package io.concordkv.server.secure;

import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.IssuedCertificate;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// Certificates in a directory. An authority signs most of them.
final class TestCertificates {
  private static final Duration DAY = Duration.ofDays(1);

  private final Path directory;
  private final IssuedCertificate authority;

  TestCertificates(Path directory) throws IOException {
    this.directory = directory;
    authority = write("authority", authority("authority"));
  }

  static IssuedCertificate authority(String name) {
    return IssuedCertificate.issue(request(name, List.of(), -1, 1, true), null);
  }

  private static IssuedCertificate.Request request(
      String name, List<String> hosts, int fromDays, int toDays, boolean authority) {
    var now = Instant.now();
    return new IssuedCertificate.Request(
        name,
        "test",
        hosts,
        now.plus(DAY.multipliedBy(fromDays)),
        now.plus(DAY.multipliedBy(toDays)),
        authority);
  }

  private IssuedCertificate write(String name, IssuedCertificate issued) throws IOException {
    Files.writeString(file(name + ".pem"), issued.pem());
    Files.writeString(file(name + ".key"), issued.keyPem());
    return issued;
  }

  Path file(String name) {
    return directory.resolve(name);
  }

  /// Writes a valid certificate.
  IssuedCertificate valid(String name, String... hosts) throws IOException {
    return write(
        name, IssuedCertificate.issue(request(name, List.of(hosts), -1, 1, false), authority));
  }

  void expired(String name) throws IOException {
    write(name, IssuedCertificate.issue(request(name, List.of(), -2, -1, false), authority));
  }

  void future(String name) throws IOException {
    write(name, IssuedCertificate.issue(request(name, List.of(), 1, 2, false), authority));
  }

  void selfSigned(String name) throws IOException {
    write(name, IssuedCertificate.issue(request(name, List.of(), -1, 1, false), null));
  }

  /// Writes a certificate of another authority with the same name.
  void foreign(String name) throws IOException {
    write(
        name,
        IssuedCertificate.issue(request(name, List.of(), -1, 1, false), authority("authority")));
  }

  /// Writes a binary list of revoked certificates.
  void revoke(String file, BigInteger... serials) throws IOException {
    try {
      var now = Date.from(Instant.now());
      var list = new JcaX509v2CRLBuilder(authority.certificate(), now);
      for (var serial : serials) {
        list.addCRLEntry(serial, now, CRLReason.keyCompromise);
      }
      var signer =
          new JcaContentSignerBuilder("SHA256withECDSA").build(authority.keys().getPrivate());
      Files.write(file(file), list.build(signer).getEncoded());
    } catch (OperatorCreationException e) {
      throw new IllegalStateException(e);
    }
  }

  TlsSettings settings(String name) {
    return TlsSettings.DEFAULT
        .withAuthorities(file("authority.pem").toString())
        .withCertificate(file(name + ".pem").toString(), file(name + ".key").toString());
  }

  /// The settings of a client without a certificate.
  TlsSettings anonymous() {
    return TlsSettings.DEFAULT.withAuthorities(file("authority.pem").toString());
  }
}

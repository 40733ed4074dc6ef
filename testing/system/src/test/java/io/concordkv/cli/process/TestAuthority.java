package io.concordkv.cli.process;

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
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// An authority that writes certificates with chosen faults to a directory.
final class TestAuthority {
  private static final Duration DAY = Duration.ofDays(1);

  private final Path directory;
  private final IssuedCertificate authority = issue("authority", List.of(), -1, true, null);

  TestAuthority(Path directory) throws IOException {
    this.directory = directory;
    write("authority", authority);
  }

  /// @param fromDays start of the two days in which it is valid, counted from now
  /// @param issuer null: the certificate signs itself
  private static IssuedCertificate issue(
      String commonName,
      List<String> hosts,
      int fromDays,
      boolean isAuthority,
      @org.jspecify.annotations.Nullable IssuedCertificate issuer) {
    var from = Instant.now().plus(DAY.multipliedBy(fromDays));
    return IssuedCertificate.issue(
        new IssuedCertificate.Request(
            commonName, "test", hosts, from, from.plus(DAY.multipliedBy(2)), isAuthority),
        issuer);
  }

  private void write(String name, IssuedCertificate issued) throws IOException {
    Files.writeString(directory.resolve(name + ".pem"), issued.pem());
    Files.writeString(directory.resolve(name + ".key"), issued.keyPem());
  }

  String path(String file) {
    return directory.resolve(file).toString();
  }

  /// Writes a certificate that is valid now.
  IssuedCertificate issue(String name, String commonName, String... hosts) throws IOException {
    return issue(name, -1, commonName, hosts);
  }

  IssuedCertificate issue(String name, int fromDays, String commonName, String... hosts)
      throws IOException {
    var issued = issue(commonName, List.of(hosts), fromDays, false, authority);
    write(name, issued);
    return issued;
  }

  void signedByItself(String name, String commonName, String... hosts) throws IOException {
    write(name, issue(commonName, List.of(hosts), -1, false, null));
  }

  void ofAnotherAuthority(String name, String commonName, String... hosts) throws IOException {
    var other = issue("authority", List.of(), -1, true, null);
    write(name, issue(commonName, List.of(hosts), -1, false, other));
  }

  /// Writes a certificate that is valid for servers, but not for clients.
  void forServersOnly(String name) throws Exception {
    var keys = issue(name, "member").keys();
    var now = Instant.now();
    var builder =
        new JcaX509v3CertificateBuilder(
            authority.certificate(),
            BigInteger.TEN,
            Date.from(now.minus(DAY)),
            Date.from(now.plus(DAY)),
            new X500Principal("CN=member"),
            keys.getPublic());
    builder.addExtension(
        Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth));
    builder.addExtension(
        Extension.subjectAlternativeName,
        false,
        new GeneralNames(new GeneralName(GeneralName.iPAddress, "127.0.0.1")));
    var certificate = new JcaX509CertificateConverter().getCertificate(builder.build(signer()));
    write(name, new IssuedCertificate(certificate, keys));
  }

  private ContentSigner signer() throws OperatorCreationException {
    return new JcaContentSignerBuilder("SHA256withECDSA").build(authority.keys().getPrivate());
  }

  /// Writes the list of revoked certificates.
  void revoke(String file, IssuedCertificate revoked) throws Exception {
    var now = Date.from(Instant.now());
    var list = new JcaX509v2CRLBuilder(authority.certificate(), now);
    list.addCRLEntry(revoked.certificate().getSerialNumber(), now, CRLReason.keyCompromise);
    Files.write(directory.resolve(file), list.build(signer()).getEncoded());
  }

  /// Returns the settings of a client that presents this certificate.
  TlsSettings client(String name) {
    return anonymous().withCertificate(path(name + ".pem"), path(name + ".key"));
  }

  TlsSettings anonymous() {
    return TlsSettings.DEFAULT.withAuthorities(path("authority.pem"));
  }
}

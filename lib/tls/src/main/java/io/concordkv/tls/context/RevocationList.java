package io.concordkv.tls.context;

import io.concordkv.tls.TlsException;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The serial numbers of revoked certificates. As in etcd, neither the issuer nor the date of the
/// list is compared.
record RevocationList(Set<BigInteger> serials) {
  static final RevocationList EMPTY = new RevocationList(Set.of());

  /// Reads one binary list (DER), or all lists of a PEM file.
  ///
  /// @throws TlsException if the file has no list
  static RevocationList parse(PemFile file) {
    boolean binary = file.bytes().length > 0 && file.bytes()[0] == 0x30;
    var lists =
        binary
            ? Stream.of(file.bytes()).toList()
            : file.blocks().stream()
                .filter(block -> block.type().equals("X509 CRL"))
                .map(PemFile.Block::der)
                .toList();
    if (lists.isEmpty()) {
      throw new TlsException(
          "%s has no revocation list (-----BEGIN X509 CRL-----): %s"
              .formatted(file.path(), file.found()));
    }
    return new RevocationList(
        lists.stream().flatMap(der -> serials(file, der).stream()).collect(Collectors.toSet()));
  }

  private static List<BigInteger> serials(PemFile file, byte[] der) {
    try {
      return serials(der);
    } catch (RuntimeException e) {
      throw new TlsException(
          "the revocation list in %s is damaged: %s".formatted(file.path(), e.getMessage()), e);
    }
  }

  private static List<BigInteger> serials(byte[] der) {
    try {
      // The JDK would ignore a second list after the first one.
      Der.expect(Der.parse(der).tag == Der.SEQUENCE);
      var list = CertificateFactory.getInstance("X.509").generateCRL(new ByteArrayInputStream(der));
      return Stream.ofNullable(((X509CRL) list).getRevokedCertificates())
          .flatMap(Set::stream)
          .map(X509CRLEntry::getSerialNumber)
          .toList();
    } catch (Der.Mismatch | GeneralSecurityException | RuntimeException unusual) {
      // The JDK refuses the list of an authority without a subject.
      return UnusualEncodings.revoked(der);
    }
  }

  boolean contains(X509Certificate certificate) {
    return serials.contains(certificate.getSerialNumber());
  }
}

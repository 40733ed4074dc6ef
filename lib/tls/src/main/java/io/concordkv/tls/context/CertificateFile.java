package io.concordkv.tls.context;

import io.concordkv.tls.TlsException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Reads the certificates of a PEM file. It may have a chain or several authorities.
final class CertificateFile {
  private CertificateFile() {}

  /// Returns at least one certificate.
  ///
  /// @throws TlsException if the file has none or a damaged one
  static List<X509Certificate> parse(PemFile file) {
    return usable(
        file,
        damaged -> {
          throw new TlsException(damaged);
        });
  }

  /// Returns the certificates of a file, and skips damaged ones as long as another one remains.
  ///
  /// @param problems receives a message about each damaged one
  static List<X509Certificate> usable(PemFile file, Consumer<String> problems) {
    var certificates = new ArrayList<X509Certificate>();
    var damaged = new ArrayList<String>();
    for (var block : file.blocks().stream().filter(PemFile.Block::isCertificate).toList()) {
      try {
        certificates.add(LenientParsers.parse(block.der()));
      } catch (CertificateException e) {
        damaged.add(
            "%s has a certificate that is damaged or of an unknown kind, number %d (%s): replace or remove it"
                .formatted(file.path(), certificates.size() + damaged.size() + 1, e.getMessage()));
      }
    }
    if (certificates.isEmpty()) {
      throw new TlsException(
          damaged.isEmpty()
              ? "%s has no certificate (-----BEGIN CERTIFICATE-----): %s"
                  .formatted(file.path(), file.found())
              : damaged.get(0));
    }
    damaged.forEach(problems);
    return certificates;
  }
}

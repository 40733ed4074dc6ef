package io.concordkv.tls.context;

import io.concordkv.tls.TlsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import javax.security.auth.x500.X500Principal;

/// The trusted certificates: authorities, and single ones that are valid only for themselves.
final class TrustedAuthorities {
  /// Where Linux distributions and macOS keep the public authorities and those of a company.
  private static final List<String> SYSTEM_FILES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem",
          "/etc/pki/tls/cacert.pem",
          "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
          "/etc/ssl/cert.pem");

  private final List<X509Certificate> trusted;
  private final Map<X500Principal, List<X509Certificate>> bySubject;

  TrustedAuthorities(List<X509Certificate> trusted) {
    this.trusted = trusted;
    bySubject =
        trusted.stream()
            .sorted(Comparator.comparing(X509Certificate::getNotAfter).reversed())
            .collect(Collectors.groupingBy(X509Certificate::getSubjectX500Principal));
  }

  /// Returns the authorities that this machine trusts, as Go finds them.
  static TrustedAuthorities ofSystem(Consumer<String> problems) {
    var named = System.getenv("SSL_CERT_FILE");
    if (named != null && !named.isEmpty()) {
      return new TrustedAuthorities(CertificateFile.usable(PemFile.read(named), problems));
    }
    for (var file : SYSTEM_FILES) {
      if (Files.isReadable(Path.of(file))) {
        return new TrustedAuthorities(CertificateFile.usable(PemFile.read(file), problems));
      }
    }
    return new TrustedAuthorities(ofJava());
  }

  private static List<X509Certificate> ofJava() {
    try {
      var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init((KeyStore) null);
      return Stream.of(factory.getTrustManagers())
          .flatMap(each ->
              each instanceof X509TrustManager manager
                  ? Stream.of(manager.getAcceptedIssuers())
                  : Stream.empty())
          .toList();
    } catch (GeneralSecurityException e) {
      throw new TlsException("cannot read the CAs that Java trusts: " + e.getMessage(), e);
    }
  }

  X509Certificate[] certificates() {
    return trusted.toArray(X509Certificate[]::new);
  }

  boolean contains(X509Certificate certificate) {
    return named(certificate.getSubjectX500Principal()).contains(certificate);
  }

  /// Returns those with this subject. The one that expires last comes first.
  List<X509Certificate> named(X500Principal subject) {
    return bySubject.getOrDefault(subject, List.of());
  }
}

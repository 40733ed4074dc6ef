package io.concordkv.tls;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathBuilderResult;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/// The trusted authorities, and the check of a chain against them.
///
/// The check follows Go. In contrast to the one of the JDK, it ignores the key usage of the last
/// certificate, which many instructions for own authorities set too narrowly.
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
  private final Set<TrustAnchor> anchors;

  TrustedAuthorities(List<X509Certificate> trusted) {
    this.trusted = trusted;
    anchors = trusted.stream().map(each -> new TrustAnchor(each, null)).collect(Collectors.toSet());
  }

  /// Returns the authorities that this machine trusts, as Go finds them.
  static TrustedAuthorities ofSystem() {
    var named = System.getenv("SSL_CERT_FILE");
    if (named != null && !named.isEmpty()) {
      return new TrustedAuthorities(CertificateFile.parse(PemFile.read(named)));
    }
    for (var file : SYSTEM_FILES) {
      if (Files.isReadable(Path.of(file))) {
        return new TrustedAuthorities(CertificateFile.parse(PemFile.read(file)));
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
      throw new TlsException("cannot read the authorities that Java trusts: " + e.getMessage(), e);
    }
  }

  X509Certificate[] certificates() {
    return trusted.toArray(X509Certificate[]::new);
  }

  /// Checks the dates of all certificates, their signatures, and that an authority issued the
  /// first.
  void check(X509Certificate[] chain) throws CertificateException {
    var leaf = chain[0];
    checkDates(leaf);
    if (trusted.contains(leaf)) {
      return;
    }
    try {
      var target = new X509CertSelector();
      target.setCertificate(leaf);
      var parameters = new PKIXBuilderParameters(anchors, target);
      parameters.setRevocationEnabled(false);
      parameters.addCertStore(
          CertStore.getInstance(
              "Collection", new CollectionCertStoreParameters(Arrays.asList(chain))));
      var path = (PKIXCertPathBuilderResult) CertPathBuilder.getInstance("PKIX").build(parameters);
      checkDates(path.getTrustAnchor().getTrustedCert());
    } catch (CertPathBuilderException e) {
      throw unknown(chain, e);
    } catch (GeneralSecurityException e) {
      if (e instanceof CertificateException known) {
        throw known;
      }
      throw new CertificateException(e);
    }
  }

  private static CertificateException unknown(X509Certificate[] chain, Exception cause)
      throws CertificateException {
    for (var each : chain) {
      checkDates(each);
    }
    var last = chain[chain.length - 1];
    boolean own = last.getSubjectX500Principal().equals(last.getIssuerX500Principal());
    return refused(
        own && chain.length == 1
            ? "the certificate %s is signed by itself and is not trusted"
                .formatted(CertificateNames.describe(last))
            : "the certificate %s is signed by an unknown authority, %s"
                .formatted(CertificateNames.describe(chain[0]), last.getIssuerX500Principal()),
        BasicReason.UNSPECIFIED,
        cause);
  }

  private static void checkDates(X509Certificate certificate) throws CertificateException {
    try {
      certificate.checkValidity();
    } catch (CertificateExpiredException e) {
      throw refused(
          "the certificate %s expired on %s"
              .formatted(
                  CertificateNames.describe(certificate), certificate.getNotAfter().toInstant()),
          BasicReason.EXPIRED,
          e);
    } catch (CertificateNotYetValidException e) {
      throw refused(
          "the certificate %s is valid only from %s: check the clocks"
              .formatted(
                  CertificateNames.describe(certificate), certificate.getNotBefore().toInstant()),
          BasicReason.NOT_YET_VALID,
          e);
    }
  }

  /// Returns an exception for which the other side gets the alert that fits the reason.
  static CertificateException refused(String why, BasicReason reason, Exception cause) {
    return new CertificateException(
        why, new CertPathValidatorException(why, cause, null, -1, reason));
  }
}

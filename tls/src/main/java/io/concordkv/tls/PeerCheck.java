package io.concordkv.tls;

import java.net.Socket;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/// Checks the certificate of the other side.
///
/// @see TlsSettings for the rules
final class PeerCheck extends X509ExtendedTrustManager {
  private static final String ANY_USE = "2.5.29.37.0";
  private static final String SERVER = "1.3.6.1.5.5.7.3.1";
  private static final String CLIENT = "1.3.6.1.5.5.7.3.2";

  private final TrustedAuthorities authorities;
  private final RevocationList revoked;
  private final TlsSettings settings;
  private final String host;

  /// @param host name or address that the certificate of a server must have; empty: any
  PeerCheck(
      TrustedAuthorities authorities, RevocationList revoked, TlsSettings settings, String host) {
    this.authorities = authorities;
    this.revoked = revoked;
    this.settings = settings;
    this.host = host;
  }

  private void check(X509Certificate[] chain, String use) throws CertificateException {
    authorities.check(chain);
    checkUse(chain[0], use);
    for (var each : chain) {
      if (revoked.contains(each)) {
        throw refused(
            "the certificate %s (serial %x) is revoked"
                .formatted(CertificateNames.describe(each), each.getSerialNumber()),
            BasicReason.REVOKED);
      }
    }
    var names = settings.allowedNames();
    if (!names.isEmpty() && !names.contains(CertificateNames.common(chain[0]))) {
      throw refused(
          "the certificate %s is not allowed: its common name must be %s"
              .formatted(CertificateNames.describe(chain[0]), String.join(" or ", names)));
    }
    var hosts = settings.allowedHosts();
    if (!hosts.isEmpty() && hosts.stream().noneMatch(CertificateNames.of(chain[0])::match)) {
      throw refused(
          "the certificate %s is for %s and is not allowed: it must be for %s"
              .formatted(
                  CertificateNames.describe(chain[0]),
                  CertificateNames.of(chain[0]),
                  String.join(" or ", hosts)));
    }
  }

  /// A certificate without a list of uses is valid for all of them.
  private static void checkUse(X509Certificate certificate, String use)
      throws CertificateException {
    List<String> uses;
    try {
      uses = certificate.getExtendedKeyUsage();
    } catch (CertificateParsingException e) {
      throw TrustedAuthorities.refused("its uses are unreadable", BasicReason.UNSPECIFIED, e);
    }
    if (uses != null && !uses.contains(use) && !uses.contains(ANY_USE)) {
      throw refused(
          "the certificate %s is not valid for a %s: it needs the extended key usage %s"
              .formatted(
                  CertificateNames.describe(certificate),
                  use.equals(CLIENT) ? "client" : "server",
                  use.equals(CLIENT) ? "clientAuth" : "serverAuth"));
    }
  }

  private static CertificateException refused(String why) {
    return refused(why, BasicReason.UNSPECIFIED);
  }

  private static CertificateException refused(String why, BasicReason reason) {
    return TrustedAuthorities.refused(why, reason, new CertificateException(why));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, CLIENT);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
      throws CertificateException {
    check(chain, CLIENT);
    var address = engine == null ? null : engine.getPeerHost();
    if (settings.addressChecked() && address != null && !ClientAddress.matches(chain[0], address)) {
      throw refused(
          "the certificate %s is for %s, but the connection comes from %s (--peer-skip-client-san-verification turns this check off)"
              .formatted(
                  CertificateNames.describe(chain[0]), CertificateNames.of(chain[0]), address));
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
      throws CertificateException {
    check(chain, CLIENT);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    if (!settings.verified()) {
      return;
    }
    check(chain, SERVER);
    if (!host.isEmpty() && !CertificateNames.of(chain[0]).match(host)) {
      throw refused(
          "the certificate of the server is for %s, not for %s"
              .formatted(CertificateNames.of(chain[0]), host));
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
      throws CertificateException {
    checkServerTrusted(chain, type);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return authorities.certificates();
  }
}

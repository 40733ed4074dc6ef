package io.concordkv.tls.context;

import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.CertificateRules.Use;
import java.net.Socket;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/// Checks the certificate of the other side.
///
/// @see TlsSettings for the rules
final class PeerCheck extends X509ExtendedTrustManager {
  /// Accepts every server, and no client.
  static final PeerCheck UNVERIFIED =
      new PeerCheck(
          new TrustedAuthorities(List.of()),
          RevocationList.EMPTY,
          TlsSettings.DEFAULT.withoutVerification(),
          "",
          ignored -> false);

  private final TrustedAuthorities authorities;
  private final RevocationList revoked;
  private final TlsSettings settings;
  private final String host;
  private final Predicate<X509Certificate> known;

  /// @param host the name or address that the certificate of a server must have, or an empty string
  ///   to accept any
  /// @param known whether a certificate needs no authority, names or uses
  PeerCheck(
      TrustedAuthorities authorities,
      RevocationList revoked,
      TlsSettings settings,
      String host,
      Predicate<X509Certificate> known) {
    this.known = known;
    this.authorities = authorities;
    this.revoked = revoked;
    this.settings = settings;
    this.host = host;
  }

  /// Whether `other` has the same authorities and revocation list.
  @SuppressWarnings("ReferenceEquality") // It spares the comparison while the files are unchanged.
  boolean trustsLike(PeerCheck other) {
    return other == this
        || (revoked.equals(other.revoked)
            && Arrays.equals(getAcceptedIssuers(), other.getAcceptedIssuers()));
  }

  private boolean isKnown(X509Certificate[] chain) {
    return known.test(chain[0])
        && chain[0].getNotAfter().toInstant().isAfter(Instant.now())
        && Stream.of(chain).noneMatch(revoked::contains);
  }

  private void check(X509Certificate[] chain, Use use) throws CertificateException {
    if (isKnown(chain)) {
      return;
    }
    ChainSearch.check(authorities, List.of(chain), use);
    for (var each : chain) {
      if (revoked.contains(each)) {
        throw CertificateRules.refused(
            each, "(serial %x) is revoked".formatted(each.getSerialNumber()), BasicReason.REVOKED);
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

  private void checkServer(X509Certificate[] chain) throws CertificateException {
    check(chain, Use.SERVER);
    if (!host.isEmpty() && !CertificateNames.of(chain[0]).match(host)) {
      throw refused(
          "the certificate of the server is for %s, not for %s"
              .formatted(CertificateNames.of(chain[0]), host));
    }
  }

  private static CertificateException refused(String why) {
    return CertificateRules.refused(why, BasicReason.UNSPECIFIED);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, Use.CLIENT);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
      throws CertificateException {
    check(chain, Use.CLIENT);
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
    check(chain, Use.CLIENT);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    if (settings.verified() && !isKnown(chain)) {
      checkServer(chain);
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

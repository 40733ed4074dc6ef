package io.concordkv.tls.context;

import static io.concordkv.tls.context.CertificateNames.describe;
import static io.concordkv.tls.context.CertificateRules.refused;

import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The search for a valid path from a presented certificate to a trusted one, as Go does it.
///
/// The `CertPathBuilder` of the JDK does not fit. It takes only the name and the key of a trusted
/// certificate, so each one could sign anything, and it ends at the first path that it finds. Here
/// the [CertificateRules] apply to trusted certificates, too, and every path is tried.
final class ChainSearch {
  /// Limit of the attempts with presented certificates, which may all sign each other.
  private static final int MAX_ATTEMPTS = 100;

  private final TrustedAuthorities authorities;
  private final List<X509Certificate> presented;
  private final CertificateRules.Use use;

  /// Begins with the certificate of the other side. Each next one has signed its predecessor.
  private final List<X509Certificate> path = new ArrayList<>();

  /// The number of issuers tried so far; at most [#MAX_ATTEMPTS] are.
  private int attempts;

  /// The first reason against a certificate that has signed a part of the path.
  private @Nullable CertificateException refusal;

  private ChainSearch(
      TrustedAuthorities authorities, List<X509Certificate> presented, CertificateRules.Use use) {
    this.authorities = authorities;
    this.presented = presented;
    this.use = use;
  }

  /// @param presented the certificate of the other side, then others in any order
  /// @throws CertificateException if no path is valid
  static void check(
      TrustedAuthorities authorities, List<X509Certificate> presented, CertificateRules.Use use)
      throws CertificateException {
    var leaf = presented.get(0);
    CertificateRules.checkAlone(leaf, use);
    var search = new ChainSearch(authorities, presented, use);
    if (!authorities.contains(leaf) && !search.continuesAt(leaf)) {
      throw search.refusal == null ? search.unknown() : search.refusal;
    }
  }

  /// Whether the path, extended by `child`, leads to a trusted certificate.
  private boolean continuesAt(X509Certificate child) {
    path.add(child);
    var name = child.getIssuerX500Principal();
    for (var issuer : authorities.named(name)) {
      if (hasIssued(issuer, true)) {
        return true;
      }
    }
    for (var issuer : presented) {
      if (issuer.getSubjectX500Principal().equals(name)
          && !path.contains(issuer)
          && attempts++ < MAX_ATTEMPTS
          && hasIssued(issuer, false)
          && continuesAt(issuer)) {
        return true;
      }
    }
    path.removeLast();
    return false;
  }

  /// Whether `issuer` has signed the last certificate of the path, and may do so.
  private boolean hasIssued(X509Certificate issuer, boolean trusted) {
    try {
      path.getLast().verify(issuer.getPublicKey());
    } catch (GeneralSecurityException otherKey) {
      return false;
    }
    try {
      CertificateRules.checkAlone(issuer, use);
      CertificateRules.checkIssuer(issuer, trusted, path);
      return true;
    } catch (CertificateException e) {
      refusal = refusal == null ? e : refusal;
      return false;
    }
  }

  private CertificateException unknown() {
    var leaf = presented.get(0);
    var issuer = presented.getLast().getIssuerX500Principal();
    return presented.size() == 1 && leaf.getSubjectX500Principal().equals(issuer)
        ? refused(leaf, "is signed by itself and is not trusted")
        : refused(leaf, "is signed by an unknown authority, " + describe(issuer));
  }
}

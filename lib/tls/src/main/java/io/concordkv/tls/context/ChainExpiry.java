package io.concordkv.tls.context;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The times at which the files of a [TlsContext] stop working. This class is internal.
///
/// @param chain the earliest expiry from the own certificate up to its root; null without one
/// @param authority the earliest expiry of that chain's certificates in the CA file. If it has none
///   of them, its latest expiry, because a bundle may still list a retired CA. Null without the
///   file
public record ChainExpiry(@Nullable Instant chain, @Nullable Instant authority) {
  /// Unlike [ChainSearch], it also follows chains that are invalid or lead to no trusted CA.
  ///
  /// @param presented the own certificate, then others in any order; may be empty
  /// @param trusted the content of the CA file; may be empty
  static ChainExpiry of(List<X509Certificate> presented, List<X509Certificate> trusted) {
    var path = new ArrayList<X509Certificate>();
    var next = presented.stream().findFirst();
    while (next.isPresent() && !path.contains(next.get())) {
      var child = next.get();
      path.add(child);
      next = issuer(child, trusted).or(() -> issuer(child, presented));
    }
    var anchors = path.stream().filter(trusted::contains).toList();
    return new ChainExpiry(
        earliest(path),
        anchors.isEmpty()
            ? trusted.stream().map(ChainExpiry::end).max(Instant::compareTo).orElse(null)
            : earliest(anchors));
  }

  /// Of a CA that was renewed with the same key, returns the certificate that expires last.
  private static Optional<X509Certificate> issuer(
      X509Certificate child, List<X509Certificate> candidates) {
    return candidates.stream()
        .filter(each -> hasSigned(each, child))
        .max(Comparator.comparing(ChainExpiry::end));
  }

  private static boolean hasSigned(X509Certificate issuer, X509Certificate child) {
    if (!issuer.getSubjectX500Principal().equals(child.getIssuerX500Principal())) {
      return false;
    }
    try {
      child.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException otherKey) {
      return false;
    }
  }

  private static @Nullable Instant earliest(List<X509Certificate> certificates) {
    return certificates.stream().map(ChainExpiry::end).min(Instant::compareTo).orElse(null);
  }

  private static Instant end(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }
}

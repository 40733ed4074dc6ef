package io.concordkv.tls.context;

import static io.concordkv.tls.context.CertificateNames.describe;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.security.interfaces.DSAPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.PSSParameterSpec;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/// The rules for the certificates of a path.
///
/// As in Go, the key usage of the first certificate is ignored: many instructions for own
/// authorities set it too narrowly.
final class CertificateRules {
  private static final int MIN_KEY_BITS = 1024;
  private static final Pattern WEAK_HASH = Pattern.compile("^MD|SHA-?1", Pattern.CASE_INSENSITIVE);
  private static final String RSASSA_PSS = "1.2.840.113549.1.1.10";
  private static final String NAME_CONSTRAINTS = "2.5.29.30";
  private static final String POLICY_CONSTRAINTS = "2.5.29.36";

  /// The extensions that may be critical.
  private static final Set<String> KNOWN =
      Set.of(
          "1.3.6.1.5.5.7.1.1", // authority information access
          "2.5.29.14", // subject key identifier
          "2.5.29.15", // key usage
          "2.5.29.17", // subject alternative name
          "2.5.29.19", // basic constraints
          NAME_CONSTRAINTS,
          "2.5.29.31", // CRL distribution points
          "2.5.29.32", // certificate policies
          "2.5.29.33", // policy mappings
          "2.5.29.35", // authority key identifier
          POLICY_CONSTRAINTS,
          "2.5.29.37", // extended key usage
          "2.5.29.54"); // inhibit anyPolicy

  /// The role of the side that presents a certificate.
  enum Use {
    CLIENT,
    SERVER
  }

  private CertificateRules() {}

  /// Checks the dates and the extensions of any certificate of a path.
  static void checkAlone(X509Certificate certificate, Use use) throws CertificateException {
    var now = Instant.now();
    var from = certificate.getNotBefore().toInstant();
    var to = certificate.getNotAfter().toInstant();
    if (now.isAfter(to)) {
      throw refused(certificate, "expired on " + to, BasicReason.EXPIRED);
    } else if (now.isBefore(from)) {
      throw refused(
          certificate,
          "is valid only from " + from + ": check the clocks",
          BasicReason.NOT_YET_VALID);
    }
    var critical = certificate.getCriticalExtensionOIDs();
    for (var id : critical == null ? Set.<String>of() : critical) {
      if (!KNOWN.contains(id)) {
        throw refused(certificate, "has the unknown critical extension " + id);
      }
    }
    // Unreadable names would pass the checks that only compare present ones.
    CertificateExtension.ALTERNATIVE_NAMES.items(certificate);
    var uses = CertificateExtension.EXTENDED_KEY_USAGE.items(certificate);
    var needed =
        use == Use.CLIENT ? CertificateExtension.CLIENT_AUTH : CertificateExtension.SERVER_AUTH;
    if (!uses.isEmpty()
        && !uses.contains(needed)
        && !uses.contains(CertificateExtension.ANY_USAGE)) {
      throw refused(
          certificate,
          "is not valid for a %1$s: it needs the extended key usage %1$sAuth"
              .formatted(use.name().toLowerCase(Locale.ROOT)));
    }
  }

  /// Checks that `issuer` may sign the last certificate of `path`, and thereby all of them.
  ///
  /// @param trusted whether the path ends at `issuer`
  static void checkIssuer(X509Certificate issuer, boolean trusted, List<X509Certificate> path)
      throws CertificateException {
    var basic = CertificateExtension.basicConstraints(issuer);
    // Version 1 has no extensions. Such a certificate is an authority only if it is a root.
    boolean oldRoot =
        trusted
            && issuer.getVersion() < 3
            && issuer.getSubjectX500Principal().equals(issuer.getIssuerX500Principal());
    if (basic == null ? !oldRoot : !basic.authority()) {
      throw refused(issuer, "may not sign certificates: a CA needs the basic constraint CA:TRUE");
    }
    if (!CertificateExtension.maySignCertificates(issuer)) {
      throw refused(issuer, "may not sign certificates: a CA needs the key usage keyCertSign");
    }
    var length = basic == null ? null : basic.pathLength();
    if (length != null && path.size() - 1 > length.longValue()) {
      throw refused(issuer, "has more CAs below it than its path length, " + length);
    }
    var child = path.getLast();
    if (WEAK_HASH.matcher(signatureHash(child)).find() || hasWeakKey(child) || hasWeakKey(issuer)) {
      throw refused(
          child,
          "is too weak: keys need at least %d bits, and signatures a better hash than MD5 or SHA-1. Reissue it"
              .formatted(MIN_KEY_BITS));
    }
    if (issuer.getExtensionValue(NAME_CONSTRAINTS) != null) {
      PermittedNames.check(issuer, path);
    }
    if (trusted) {
      checkPolicies(issuer, path);
    }
  }

  /// A name that contains the hash algorithm of the signature. RSASSA-PSS has it in its parameters.
  private static String signatureHash(X509Certificate certificate) throws CertificateException {
    var encoded = certificate.getSigAlgParams();
    if (!certificate.getSigAlgOID().equals(RSASSA_PSS) || encoded == null) {
      return certificate.getSigAlgName();
    }
    try {
      var parameters = AlgorithmParameters.getInstance("RSASSA-PSS");
      parameters.init(encoded);
      return parameters.getParameterSpec(PSSParameterSpec.class).getDigestAlgorithm();
    } catch (GeneralSecurityException | IOException e) {
      throw refused(certificate, "has an unreadable signature algorithm: " + e.getMessage());
    }
  }

  private static boolean hasWeakKey(X509Certificate certificate) {
    var publicKey = certificate.getPublicKey();
    if (publicKey instanceof RSAPublicKey key) {
      return key.getModulus().bitLength() < MIN_KEY_BITS;
    }
    if (publicKey instanceof DSAPublicKey key) {
      return key.getY().bitLength() < MIN_KEY_BITS;
    }
    return false;
  }

  /// Policies matter only below an authority with policy constraints. The JDK evaluates them.
  private static void checkPolicies(X509Certificate root, List<X509Certificate> path)
      throws CertificateException {
    if (path.stream().allMatch(each -> each.getExtensionValue(POLICY_CONSTRAINTS) == null)) {
      return;
    }
    try {
      var parameters = new PKIXParameters(Set.of(new TrustAnchor(root, null)));
      parameters.setRevocationEnabled(false);
      parameters.setPolicyQualifiersRejected(false);
      CertPathValidator.getInstance("PKIX")
          .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
    } catch (GeneralSecurityException e) {
      throw refused(path.get(0), "breaks the policy of its CAs: " + e.getMessage());
    }
  }

  /// @param why continues a sentence that begins with the certificate
  static CertificateException refused(X509Certificate certificate, String why) {
    return refused(certificate, why, BasicReason.UNSPECIFIED);
  }

  static CertificateException refused(X509Certificate certificate, String why, BasicReason reason) {
    return refused("the certificate " + describe(certificate) + " " + why, reason);
  }

  /// Returns an exception for which the other side gets the alert that fits the reason.
  static CertificateException refused(String why, BasicReason reason) {
    return new CertificateException(
        why, new CertPathValidatorException(why, null, null, -1, reason));
  }
}

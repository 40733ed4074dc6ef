package io.concordkv.tls.context;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.IETFUtils;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.jspecify.annotations.Nullable;

/// Compares the names of a certificate with the name constraints of an authority, as Go does. A
/// constraint limits only names of its own kind, and the common name is no host name.
final class PermittedNames {
  private static final Pattern URI_HOST =
      Pattern.compile("[^:/?#]+://(?:[^/?#]*@)?([\\w.-]*[a-zA-Z][\\w-]*)(?::\\d*)?(?:[/?#].*)?");

  private PermittedNames() {}

  /// Checks the names of all certificates of `path` against the constraints of `issuer`.
  static void check(X509Certificate issuer, List<X509Certificate> path)
      throws CertificateException {
    var constraints = extension(issuer, Extension.nameConstraints, NameConstraints::getInstance);
    for (var each : path) {
      var name = constraints == null ? null : firstViolation(constraints, each);
      if (name != null) {
        throw CertificateRules.refused(
            each,
            "is for %s, which the name constraints of %s forbid"
                .formatted(name, CertificateNames.describe(issuer)));
      }
    }
  }

  /// Returns null if the certificate lacks the extension.
  private static <T> @Nullable T extension(
      X509Certificate certificate, ASN1ObjectIdentifier id, Function<byte[], T> parser)
      throws CertificateException {
    var value = certificate.getExtensionValue(id.getId());
    try {
      return value == null ? null : parser.apply(ASN1OctetString.getInstance(value).getOctets());
    } catch (RuntimeException e) {
      throw CertificateExtension.unreadable(certificate, id.getId());
    }
  }

  /// Returns the first name that is excluded or not permitted, or null if there is none.
  private static @Nullable String firstViolation(
      NameConstraints constraints, X509Certificate certificate) throws CertificateException {
    var names = new ArrayList<GeneralName>();
    var alternative =
        extension(certificate, Extension.subjectAlternativeName, GeneralNames::getInstance);
    if (alternative != null) {
      names.addAll(List.of(alternative.getNames()));
    }
    var subject = X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
    if (subject.size() > 0) {
      names.add(new GeneralName(subject));
    }
    for (var name : names) {
      var permitted = ofKind(name, constraints.getPermittedSubtrees());
      var excluded = ofKind(name, constraints.getExcludedSubtrees());
      if (!(permitted.isEmpty() || permitted.stream().anyMatch(tree -> covers(tree, name, false)))
          || excluded.stream().anyMatch(tree -> covers(tree, name, true))) {
        return Optional.of(name)
            .filter(each -> each.getTagNo() == GeneralName.iPAddress)
            .flatMap(each -> CertificateNames.address(octets(each)))
            .map(address -> address.getHostAddress())
            .orElseGet(() -> name.getName().toString());
      }
    }
    return null;
  }

  private static List<GeneralName> ofKind(GeneralName name, GeneralSubtree @Nullable [] trees) {
    return Stream.ofNullable(trees)
        .flatMap(Stream::of)
        .map(GeneralSubtree::getBase)
        .filter(tree -> tree.getTagNo() == name.getTagNo())
        .toList();
  }

  /// @param excluding whether the tree is excluded. It then also covers the names that overlap it,
  ///   and those that cannot be compared
  private static boolean covers(GeneralName tree, GeneralName name, boolean excluding) {
    var limit = tree.getName().toString();
    var text = name.getName().toString();
    return switch (name.getTagNo()) {
      case GeneralName.dNSName ->
          inDomain(limit, text.endsWith(".") && excluding ? text.replaceAll("\\.+$", "") : text)
              || (excluding && new CertificateNames(List.of(text), List.of()).match(limit));
      case GeneralName.rfc822Name ->
          limit.contains("@")
              ? text.equalsIgnoreCase(limit)
              : inDomain(limit, text.substring(text.lastIndexOf('@') + 1));
      case GeneralName.uniformResourceIdentifier -> {
        var uri = URI_HOST.matcher(text);
        yield uri.matches() ? inDomain(limit, uri.group(1)) : excluding;
      }
      case GeneralName.iPAddress -> inNetwork(octets(tree), octets(name));
      case GeneralName.directoryName ->
          startsWith(X500Name.getInstance(name.getName()), X500Name.getInstance(tree.getName()));
      default -> excluding || tree.equals(name);
    };
  }

  /// A domain with a leading dot has only the hosts below it. The empty one has all hosts.
  private static boolean inDomain(String domain, String host) {
    var suffix = domain.isEmpty() || domain.startsWith(".") ? domain : "." + domain;
    return host.equalsIgnoreCase(domain)
        || host.toLowerCase(Locale.ROOT).endsWith(suffix.toLowerCase(Locale.ROOT));
  }

  private static byte[] octets(GeneralName name) {
    return ASN1OctetString.getInstance(name.getName()).getOctets();
  }

  /// @param network an address and its mask
  private static boolean inNetwork(byte[] network, byte[] address) {
    int length = address.length;
    return network.length == 2 * length
        && IntStream.range(0, length)
            .allMatch(i -> ((network[i] ^ address[i]) & network[length + i]) == 0);
  }

  private static boolean startsWith(X500Name name, X500Name prefix) {
    var parts = name.getRDNs();
    var wanted = prefix.getRDNs();
    return wanted.length <= parts.length
        && IntStream.range(0, wanted.length)
            .allMatch(i -> IETFUtils.rDNAreEqual(wanted[i], parts[i]));
  }
}

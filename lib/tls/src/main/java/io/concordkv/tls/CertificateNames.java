package io.concordkv.tls;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;

/// The names in a certificate, compared as Go does: a host must be among the alternative names, the
/// common name is none of them.
///
/// @param dns host names, possibly with `*` as the first label
/// @param addresses IP addresses
public record CertificateNames(List<String> dns, List<InetAddress> addresses) {
  public CertificateNames {
    dns = List.copyOf(dns);
    addresses = List.copyOf(addresses);
  }

  /// Returns the alternative names of `certificate`.
  static CertificateNames of(X509Certificate certificate) {
    var names = alternative(certificate);
    return new CertificateNames(
        names.stream()
            .filter(name -> name.getTagNo() == GeneralName.dNSName)
            .map(name -> name.getName().toString())
            .toList(),
        names.stream().flatMap(name -> address(name).stream()).toList());
  }

  /// Returns the alternative names of all kinds. The JDK returns none if it refuses one of them.
  static List<GeneralName> alternative(X509Certificate certificate) {
    try {
      var names =
          CertificateRules.extension(
              certificate, Extension.subjectAlternativeName, GeneralNames::getInstance);
      return names == null ? List.of() : List.of(names.getNames());
    } catch (CertificateException e) {
      // A certificate with unreadable names is valid for no host.
      return List.of();
    }
  }

  /// Returns nothing for a name of another kind.
  static Optional<InetAddress> address(GeneralName name) {
    try {
      return name.getTagNo() == GeneralName.iPAddress
          ? Optional.of(
              InetAddress.getByAddress(ASN1OctetString.getInstance(name.getName()).getOctets()))
          : Optional.empty();
    } catch (UnknownHostException wrongLength) {
      return Optional.empty();
    }
  }

  static Optional<InetAddress> literal(String host) {
    int zone = host.indexOf('%');
    return Optional.ofNullable(
        NetUtil.createInetAddressFromIpAddressString(zone < 0 ? host : host.substring(0, zone)));
  }

  boolean isEmpty() {
    return dns.isEmpty() && addresses.isEmpty();
  }

  /// Whether the certificate is valid for a host name or an IP address.
  boolean match(String host) {
    var address = literal(host);
    if (address.isPresent()) {
      return addresses.contains(address.get());
    }
    var wanted = plain(host);
    return dns.stream().anyMatch(name -> matches(plain(name), wanted));
  }

  static String plain(String host) {
    var lower = host.toLowerCase(Locale.ROOT);
    return lower.endsWith(".") ? lower.substring(0, lower.length() - 1) : lower;
  }

  private static boolean matches(String pattern, String host) {
    int dot = host.indexOf('.');
    return pattern.startsWith("*.")
        ? dot > 0 && host.substring(dot).equals(pattern.substring(1))
        : !host.isEmpty() && host.equals(pattern);
  }

  /// Returns the last common name in the subject of `certificate`, or an empty string.
  public static String common(X509Certificate certificate) {
    var found = "";
    var subject = X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
    for (var part : subject.getRDNs()) {
      for (var pair : part.getTypesAndValues()) {
        if (pair.getType().equals(BCStyle.CN) && pair.getValue() instanceof ASN1String text) {
          found = text.getString();
        }
      }
    }
    return found;
  }

  /// Names a certificate in messages.
  static String describe(X509Certificate certificate) {
    var name = common(certificate);
    return name.isEmpty() ? describe(certificate.getSubjectX500Principal()) : "CN=" + name;
  }

  static String describe(X500Principal subject) {
    return subject.getName().isEmpty() ? "without a subject" : subject.toString();
  }

  @Override
  public String toString() {
    var all = new ArrayList<>(dns);
    addresses.forEach(address -> all.add(address.getHostAddress()));
    return all.isEmpty() ? "no host" : String.join(", ", all);
  }
}

package io.concordkv.tls;

import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;

/// The names in a certificate, compared as Go does: a host must be among the alternative names, the
/// common name is none of them.
///
/// @param dns host names, possibly with `*` as the first label
/// @param addresses IP addresses
public record CertificateNames(List<String> dns, List<InetAddress> addresses) {
  private static final int DNS = 2;
  private static final int ADDRESS = 7;

  public CertificateNames {
    dns = List.copyOf(dns);
    addresses = List.copyOf(addresses);
  }

  /// Returns the alternative names of `certificate`.
  static CertificateNames of(X509Certificate certificate) {
    var dns = new ArrayList<String>();
    var addresses = new ArrayList<InetAddress>();
    try {
      var names = certificate.getSubjectAlternativeNames();
      for (var name : names == null ? List.<List<?>>of() : names) {
        if (name.getFirst().equals(DNS)) {
          dns.add((String) name.get(1));
        } else if (name.getFirst().equals(ADDRESS)) {
          literal((String) name.get(1)).ifPresent(addresses::add);
        }
      }
    } catch (CertificateParsingException e) {
      // A certificate with unreadable names is valid for no host.
    }
    return new CertificateNames(dns, addresses);
  }

  private static Optional<InetAddress> literal(String host) {
    int zone = host.indexOf('%');
    try {
      return Optional.of(InetAddress.ofLiteral(zone < 0 ? host : host.substring(0, zone)));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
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

  private static String plain(String host) {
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
    return name.isEmpty() ? certificate.getSubjectX500Principal().getName() : "CN=" + name;
  }

  @Override
  public String toString() {
    var all = new ArrayList<>(dns);
    addresses.forEach(address -> all.add(address.getHostAddress()));
    return all.isEmpty() ? "no host" : String.join(", ", all);
  }
}

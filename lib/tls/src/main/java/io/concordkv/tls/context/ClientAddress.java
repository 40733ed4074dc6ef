package io.concordkv.tls.context;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.util.List;

/// Compares the names in the certificate of a client with the address that it connects from, as
/// etcd does between members. Looks names up, so it may block.
final class ClientAddress {
  private ClientAddress() {}

  /// Whether the certificate has no alternative names, has the address, or has a name that belongs
  /// to the address.
  static boolean matches(X509Certificate certificate, String address) {
    var names = CertificateNames.of(certificate);
    if (names.isEmpty() || names.match(address)) {
      return true;
    }
    var from = CertificateNames.literal(address);
    return from.isPresent() && !names.dns().isEmpty() && isNamed(names.dns(), from.get());
  }

  /// Whether the certificate fits connections from `host`. True if the host does not resolve.
  static boolean mayMatchHost(X509Certificate certificate, String host) {
    if (CertificateNames.of(certificate).match(host)) {
      return true;
    }
    var from = addresses(host);
    return from.isEmpty()
        || from.stream().anyMatch(each -> matches(certificate, each.getHostAddress()));
  }

  private static boolean isNamed(List<String> dns, InetAddress from) {
    return dns.stream().anyMatch(name -> !name.startsWith("*.") && addresses(name).contains(from))
        || coversAny(dns, ReverseNames.of(from));
  }

  /// Here, and nowhere else, a wildcard stands for any number of labels.
  static boolean coversAny(List<String> dns, List<String> hosts) {
    for (var name : dns.stream().map(CertificateNames::plain).toList()) {
      for (var host : hosts.stream().map(CertificateNames::plain).toList()) {
        if (name.startsWith("*.") ? host.endsWith(name.substring(1)) : host.equals(name)) {
          return true;
        }
      }
    }
    return false;
  }

  private static List<InetAddress> addresses(String name) {
    try {
      // The JDK would resolve the empty name to the loopback address.
      return name.isEmpty() ? List.of() : List.of(InetAddress.getAllByName(name));
    } catch (UnknownHostException e) {
      return List.of();
    }
  }
}

package io.concordkv.tls;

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
    return names.isEmpty() || names.match(address) || isNamed(names.dns(), address);
  }

  private static boolean isNamed(List<String> dns, String address) {
    try {
      var from = InetAddress.getByName(address);
      for (var name : dns) {
        if (!name.startsWith("*.") && List.of(addresses(name)).contains(from)) {
          return true;
        }
      }
      var reverse = from.getCanonicalHostName();
      return !reverse.equals(from.getHostAddress())
          && new CertificateNames(dns, List.of()).match(reverse);
    } catch (UnknownHostException e) {
      return false;
    }
  }

  private static InetAddress[] addresses(String name) {
    try {
      return InetAddress.getAllByName(name);
    } catch (UnknownHostException e) {
      return new InetAddress[0];
    }
  }
}

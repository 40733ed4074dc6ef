package io.concordkv.member.discovery;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.text.NetworkUrl;
import java.net.InetSocketAddress;
import java.util.List;

/// Finds the client addresses of a cluster in the SRV records `_etcd-client-ssl._tcp` and
/// `_etcd-client._tcp`.
public final class DnsClients {
  private DnsClients() {}

  /// Returns at least one URL. Those with `https` come first.
  ///
  /// @param service suffix of the service names; may be empty
  /// @param plain whether records without TLS count
  public static List<NetworkUrl> urls(String domain, String service, boolean plain) {
    var found = new SrvRecords().urls("etcd-client", service, domain);
    var usable = found.stream().filter(url -> plain || isSecure(url)).toList();
    if (usable.isEmpty()) {
      throw new ConcordException(
          ErrorCode.MEMBER_NOT_FOUND,
          "there are no SRV records %s, only records without TLS: add them, or set --insecure-discovery"
              .formatted(SrvRecords.name("etcd-client-ssl", service, domain)));
    }
    return usable;
  }

  /// Returns the addresses of the members for a gateway. It passes bytes on, so its members must
  /// all have the same scheme: records without TLS count only if there are no others.
  ///
  /// @return unresolved addresses, at least one
  public static List<InetSocketAddress> find(String domain, String service, boolean plain) {
    var urls = urls(domain, service, plain);
    return urls.stream()
        .filter(url -> isSecure(url) == isSecure(urls.getFirst()))
        .map(url -> InetSocketAddress.createUnresolved(url.host(), url.port()))
        .toList();
  }

  private static boolean isSecure(NetworkUrl url) {
    return url.scheme().equals("https");
  }
}

package io.concordkv.member.discovery;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.text.NetworkUrl;
import io.concordkv.member.options.DiscoveryOptions;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Finds the members of a new cluster in SRV records, as etcd does: `_etcd-server-ssl._tcp` for
/// members with TLS, and `_etcd-server._tcp` for those without.
final class DnsMembers {
  private DnsMembers() {}

  /// @param name name of this member
  /// @param own its peer URLs, which identify its record
  static SortedMap<String, List<String>> find(
      DiscoveryOptions.Dns dns, String name, List<String> own, SrvRecords records) {
    var urls =
        records.urls("etcd-server", dns.service(), dns.domain()).stream()
            .map(NetworkUrl::toString)
            .toList();
    var members = new TreeMap<String, List<String>>();
    for (var url : urls) {
      var places = places(url);
      var same = own.stream().filter(each -> !Collections.disjoint(places, places(each))).toList();
      // A record of this member with another scheme is left out, as in etcd.
      if (same.isEmpty()
          || same.stream().map(NetworkUrl::schemeOf).anyMatch(NetworkUrl.schemeOf(url)::equals)) {
        members.computeIfAbsent(same.isEmpty() ? url : name, _ -> new ArrayList<>()).add(url);
      }
    }
    if (!members.containsKey(name)) {
      throw refused(
          "--discovery-srv: the SRV records of "
              + dns.domain()
              + " are "
              + String.join(", ", urls)
              + ", and none is this member, "
              + String.join(", ", own)
              + ": add its record, or correct --initial-advertise-peer-urls");
    }
    return members;
  }

  /// Returns the resolved addresses of a URL. A record may have a host name, and the setting the
  /// address, or vice versa.
  private static Set<String> places(String url) {
    var places = new HashSet<String>();
    var parsed = NetworkUrl.parse(url);
    places.add(parsed.host() + " " + parsed.port());
    try {
      Stream.of(InetAddress.getAllByName(parsed.host()))
          .forEach(address -> places.add(address.getHostAddress() + " " + parsed.port()));
    } catch (UnknownHostException e) {
      // Members that have not started may have no address yet. Their names can still match.
    }
    return places;
  }

  private static ConcordException refused(String why) {
    return new ConcordException(ErrorCode.MEMBER_NOT_FOUND, why);
  }
}

package io.concordkv.member.process;

import io.concordkv.member.options.ListenUrl;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.server.ListenAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Stream;

/// Resolves the hosts of listen URLs. A name may have several addresses: clients try IPv6 or IPv4
/// first for `localhost`, so the server listens on both if both exist.
final class ListenAddresses {
  private ListenAddresses() {}

  static List<InetSocketAddress> of(List<ListenUrl> urls) {
    return urls.stream().flatMap(ListenAddresses::of).distinct().toList();
  }

  /// Returns all addresses for clients, also those that select a keyspace.
  static List<ListenAddress> ofClients(ServerOptions options) {
    var ofKeyspaces =
        options.keyspaces().listen().stream()
            .flatMap(each ->
                ofClients(List.of(each.url())).stream()
                    .map(address -> address.withKeyspace(each.keyspace())));
    return Stream.concat(ofClients(options.listenClient()).stream(), ofKeyspaces).toList();
  }

  /// Returns the addresses for clients. An address of `http://` and of `https://` accepts both.
  static List<ListenAddress> ofClients(List<ListenUrl> urls) {
    var kinds = new LinkedHashMap<SocketAddress, ListenAddress>();
    for (var url : urls) {
      var addresses =
          url.unix() ? Stream.of(UnixDomainSocketAddress.of(url.host())) : of(url).distinct();
      addresses.forEach(address ->
          kinds.merge(
              address,
              new ListenAddress(address, !url.secure(), url.secure(), ""),
              (a, b) ->
                  new ListenAddress(
                      address, a.plain() || b.plain(), a.secure() || b.secure(), "")));
    }
    return List.copyOf(kinds.values());
  }

  private static Stream<InetSocketAddress> of(ListenUrl url) {
    InetAddress[] addresses;
    try {
      addresses = InetAddress.getAllByName(url.host());
    } catch (UnknownHostException e) {
      throw new UncheckedIOException("cannot listen at " + url + ": the host is not known", e);
    }
    var usable = Stream.of(addresses).filter(ListenAddresses::usable).toList();
    return (usable.isEmpty() ? List.of(addresses) : usable)
        .stream().map(address -> new InetSocketAddress(address, url.port()));
  }

  /// Whether this machine has the address. Some hosts files list addresses that do not exist.
  private static boolean usable(InetAddress address) {
    try (var socket = new ServerSocket(0, 1, address)) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }
}

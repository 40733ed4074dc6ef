package io.concordkv.server;

import io.concordkv.base.Check;
import java.net.SocketAddress;

/// An address that a server listens at.
///
/// @param address an IP address and a port, or a Unix socket. The port 0 stands for any free one
/// @param plain whether it accepts connections without TLS
/// @param secure whether it accepts connections with TLS
/// @param keyspace the keyspace that calls at this address select, or empty for none
public record ListenAddress(SocketAddress address, boolean plain, boolean secure, String keyspace) {
  public ListenAddress {
    Check.that(plain || secure, "an address accepts one kind of connections or both");
  }

  public ListenAddress withKeyspace(String name) {
    return new ListenAddress(address, plain, secure, name);
  }

  public static ListenAddress plain(SocketAddress address) {
    return new ListenAddress(address, true, false, "");
  }

  public static ListenAddress secure(SocketAddress address) {
    return new ListenAddress(address, false, true, "");
  }
}

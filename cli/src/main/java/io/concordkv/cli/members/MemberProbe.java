package io.concordkv.cli.members;

import io.concordkv.client.Endpoint;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/// Checks for members at a host name that resolves to all of them. It needs no certificate.
final class MemberProbe {
  /// The errors of glibc, musl, macOS and Java for a name without addresses. Java has no other way
  /// to tell them from a failure of DNS.
  private static final Pattern NO_SUCH_NAME =
      Pattern.compile("not known|No address associated|does not resolve|in hosts file");

  sealed interface Result {}

  record Running() implements Result {}

  /// The name does not exist, or all its addresses refuse connections.
  record Stopped(long members) implements Result {}

  record Unknown(String reason) implements Result {}

  interface Resolver {
    InetAddress[] resolve(String host) throws UnknownHostException;
  }

  private final Endpoint name;
  private final Duration timeout;
  private final Resolver resolver;
  private String lookupFailure = "";

  MemberProbe(Endpoint name, Duration timeout, Resolver resolver) {
    this.name = name;
    this.timeout = timeout;
    this.resolver = resolver;
  }

  Result run() {
    try {
      return connect(List.of(resolver.resolve(name.host())));
    } catch (UnknownHostException e) {
      // Java repeats a cached failure without its reason.
      if (lookupFailure.isEmpty() || !name.host().equals(e.getMessage())) {
        lookupFailure = String.valueOf(e.getMessage());
      }
      return NO_SUCH_NAME.matcher(lookupFailure).find()
          ? new Stopped(0)
          : new Unknown("cannot resolve " + lookupFailure);
    }
  }

  private Result connect(List<InetAddress> addresses) {
    // A member may have one address of each IP version.
    long version4 = addresses.stream().filter(Inet4Address.class::isInstance).count();
    Result result = new Stopped(Math.max(version4, addresses.size() - version4));
    for (var address : addresses) {
      try (var socket = new Socket()) {
        socket.connect(new InetSocketAddress(address, name.port()), (int) timeout.toMillis());
        return new Running();
      } catch (IOException e) {
        if (!String.valueOf(e.getMessage()).contains("refused")) {
          result = new Unknown(address.getHostAddress() + ": " + e.getMessage());
        }
      }
    }
    return result;
  }
}

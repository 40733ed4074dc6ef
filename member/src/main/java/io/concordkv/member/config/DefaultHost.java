package io.concordkv.member.config;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// Finds the address of this machine on the network of its default route, as etcd does.
public final class DefaultHost {
  /// Columns: interface, destination, gateway and more; the default route goes to 00000000.
  private static final Path ROUTES = Path.of("/proc/net/route");

  private DefaultHost() {}

  /// Returns an empty result if there is no default route or the system does not report it.
  public static Optional<String> find() {
    try {
      for (var line : Files.readAllLines(ROUTES)) {
        var columns = line.split("\t");
        if (columns.length > 1 && columns[1].equals("00000000")) {
          var network = NetworkInterface.getByName(columns[0]);
          if (network != null) {
            return network
                .inetAddresses()
                .filter(Inet4Address.class::isInstance)
                .map(InetAddress::getHostAddress)
                .findFirst();
          }
        }
      }
      return Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}

package io.concordkv.cli.local;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Set;

/// Free ports of this machine.
final class FreePorts {
  private static final int TRIES = 200;

  private FreePorts() {}

  /// Returns `wanted` if it and the next port are free, else the first of the next two adjacent
  /// free ports.
  static int pairFrom(InetAddress address, int wanted, Set<Integer> taken) {
    for (var port = wanted; port < wanted + TRIES; port += 2) {
      if (!taken.contains(port) && free(address, port) && free(address, port + 1)) {
        return port;
      }
    }
    throw new IllegalStateException("no free ports from " + wanted + " on");
  }

  static boolean free(InetAddress address, int port) {
    try (var socket = new ServerSocket(port, 1, address)) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }
}

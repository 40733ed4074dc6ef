package io.concordkv.sim.net;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;

/// The address of one network interface of a machine. Each node has two names, and each name the
/// addresses of two interfaces.
///
/// @param moves the number of times that the machine had got new addresses
/// @param number of the interface, from 0
record SimAddress(long node, int moves, int number) {
  static final int INTERFACES = 4;

  private static final int PORT = 2380;

  /// The names of `node`, as in its peer URLs.
  static List<InetSocketAddress> names(long node) {
    var id = Long.toHexString(node);
    return List.of(
        InetSocketAddress.createUnresolved("a" + id, PORT),
        InetSocketAddress.createUnresolved("b" + id, PORT));
  }

  static long owner(InetSocketAddress name) {
    return Long.parseUnsignedLong(name.getHostString().substring(1), 16);
  }

  static IntStream interfaces(InetSocketAddress name) {
    return name.getHostString().startsWith("a") ? IntStream.of(0, 1) : IntStream.of(2, 3);
  }

  static SimAddress of(InetSocketAddress socket) {
    var in = ByteBuffer.wrap(socket.getAddress().getAddress());
    return new SimAddress(in.getLong(), in.getInt(), in.getInt());
  }

  /// This address as one of IPv6.
  InetSocketAddress socket() {
    var bytes = ByteBuffer.allocate(16).putLong(node).putInt(moves).putInt(number).array();
    try {
      return new InetSocketAddress(InetAddress.getByAddress(bytes), PORT);
    } catch (UnknownHostException e) {
      throw new IllegalStateException("an address of IPv6 has 16 bytes", e);
    }
  }
}

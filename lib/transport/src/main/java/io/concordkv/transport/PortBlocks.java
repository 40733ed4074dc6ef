package io.concordkv.transport;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Gives out loopback ports from blocks that belong to this object alone.
///
/// A port is free between its choice and the start of its server, so a check does not keep another
/// process from choosing it too. Therefore the owner of a block listens at its first port.
final class PortBlocks implements AutoCloseable {
  private static final int FIRST = 10_000;
  private static final int BLOCKS = 100;
  private static final int SIZE = 100;

  /// With this number of blocks, the owner uses them again, unless one request needs more.
  private static final int ENOUGH_BLOCKS = 10;

  private final long firstChoice;
  private final List<ServerSocket> claims = new ArrayList<>();

  /// The place of the next port in the claimed blocks.
  private int next;

  /// @param firstChoice selects the block that is tried first
  PortBlocks(long firstChoice) {
    this.firstChoice = firstChoice;
  }

  synchronized List<Integer> free(int count) {
    var ports = new LinkedHashSet<Integer>();
    for (int tried = 0; ports.size() < count; tried++) {
      if (next == claims.size() * SIZE) {
        if (claims.size() < ENOUGH_BLOCKS || tried >= next) {
          claims.add(claim());
        } else {
          next = 0;
        }
      }
      int port = claims.get(next / SIZE).getLocalPort() + next % SIZE;
      next++;
      if (isFree(port)) {
        ports.add(port);
      }
    }
    return List.copyOf(ports);
  }

  private ServerSocket claim() {
    for (int i = 0; i < BLOCKS; i++) {
      var socket = listen(FIRST + Math.floorMod(firstChoice + i, BLOCKS) * SIZE);
      if (socket != null) {
        return socket;
      }
    }
    throw new IllegalStateException(
        "no port from %d to %d is free. Stop other servers or tests on this machine"
            .formatted(FIRST, FIRST + BLOCKS * SIZE - 1));
  }

  private static boolean isFree(int port) {
    try (var socket = listen(port)) {
      return socket != null;
    } catch (IOException notClosed) {
      return false;
    }
  }

  private static @Nullable ServerSocket listen(int port) {
    try {
      return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    } catch (IOException taken) {
      return null;
    }
  }

  @Override
  public synchronized void close() throws IOException {
    for (var claim : claims) {
      claim.close();
    }
    claims.clear();
    next = 0;
  }
}

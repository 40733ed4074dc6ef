package io.concordkv.transport;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// Free ports of this machine for servers that are about to start.
///
/// They are below the ports that the system gives to outgoing connections. Otherwise a connection
/// could take a port before its server starts. Each process begins at another place.
public final class LoopbackPorts {
  private static final int FIRST = 10_000;
  private static final int COUNT = 22_000;

  /// More ports than one process usually takes.
  private static final int PER_PROCESS = 211;

  private static final AtomicInteger NEXT =
      new AtomicInteger((int) (ProcessHandle.current().pid() * PER_PROCESS % COUNT));

  private LoopbackPorts() {}

  /// Returns different ports, and none twice in this process until all were returned.
  public static List<Integer> free(int count) {
    var ports = new ArrayList<Integer>(count);
    for (int tries = 0; ports.size() < count; tries++) {
      int port = FIRST + Math.floorMod(NEXT.getAndIncrement(), COUNT);
      if (isFree(port)) {
        ports.add(port);
      } else if (tries > COUNT) {
        throw new IllegalStateException("no port from " + FIRST + " on is free");
      }
    }
    return List.copyOf(ports);
  }

  private static boolean isFree(int port) {
    try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return true;
    } catch (IOException taken) {
      return false;
    }
  }
}

package io.concordkv.transport;

import java.util.List;

/// Free ports of this machine for servers that are about to start.
///
/// They are below the ports that the system gives to outgoing connections. Otherwise a connection
/// could take a port before its server starts. No two running processes get the same port.
public final class LoopbackPorts {
  private static final PortBlocks BLOCKS = new PortBlocks(ProcessHandle.current().pid());

  private LoopbackPorts() {}

  /// Returns different ports, and none twice in this process until about 1,000 were returned.
  public static List<Integer> free(int count) {
    return BLOCKS.free(count);
  }
}

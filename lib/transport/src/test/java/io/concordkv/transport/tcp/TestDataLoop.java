package io.concordkv.transport.tcp;

import io.concordkv.transport.peer.Sockets;
import io.netty.channel.EventLoop;

/// A thread for the data lane, which all transports of a test run share.
final class TestDataLoop {
  static final EventLoop SHARED = new Sockets().group().next();

  private TestDataLoop() {}
}

package io.concordkv.transport.tcp;

import io.concordkv.transport.peer.ReachabilityContract;

final class DataLoopReachabilityIT extends ReachabilityContract {
  DataLoopReachabilityIT() {
    super(tls -> (sockets, config) -> new TcpWire(sockets, config, tls, TestDataLoop.SHARED));
  }
}

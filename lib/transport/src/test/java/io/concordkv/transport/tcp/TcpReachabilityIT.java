package io.concordkv.transport.tcp;

import io.concordkv.transport.peer.ReachabilityContract;

final class TcpReachabilityIT extends ReachabilityContract {
  TcpReachabilityIT() {
    super(tls -> (sockets, config) -> new TcpWire(sockets, config, tls, null));
  }
}

package io.concordkv.transport.grpc;

import io.concordkv.transport.peer.ReachabilityContract;

final class GrpcReachabilityIT extends ReachabilityContract {
  GrpcReachabilityIT() {
    super(tls -> (sockets, config) -> new GrpcWire(sockets, config, tls));
  }
}

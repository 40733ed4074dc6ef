package io.concordkv.transport.tcp;

import io.concordkv.transport.peer.PeerTransportContract;
import io.concordkv.transport.peer.TestTls;

/// The guarantees of a transport, with TLS and a thread for the data lane.
final class DataLoopTransportIT extends PeerTransportContract {
  DataLoopTransportIT() {
    super((sockets, config) -> new TcpWire(sockets, config, TestTls.ALL, TestDataLoop.SHARED));
  }
}

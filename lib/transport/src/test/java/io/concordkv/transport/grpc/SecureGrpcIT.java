package io.concordkv.transport.grpc;

import io.concordkv.transport.peer.PeerTransportContract;
import io.concordkv.transport.peer.TestTls;
import org.junit.jupiter.api.Tag;

/// The guarantees of a transport, with TLS.
@Tag("long")
final class SecureGrpcIT extends PeerTransportContract {
  SecureGrpcIT() {
    super((sockets, config) -> new GrpcWire(sockets, config, TestTls.ALL));
  }
}

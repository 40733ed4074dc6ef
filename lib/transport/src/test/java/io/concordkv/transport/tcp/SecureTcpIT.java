package io.concordkv.transport.tcp;

import io.concordkv.transport.peer.PeerTransportContract;
import io.concordkv.transport.peer.TestTls;
import org.junit.jupiter.api.Tag;

/// The guarantees of a transport, with TLS.
@Tag("long")
final class SecureTcpIT extends PeerTransportContract {
  SecureTcpIT() {
    super((sockets, config) -> new TcpWire(sockets, config, TestTls.ALL, null));
  }
}

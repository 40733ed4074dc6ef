package io.concordkv.transport.peer;

import io.concordkv.tls.TlsContext;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/// Tells which connections between members use TLS, and their certificates.
public interface PeerTls {
  PeerTls NONE =
      new PeerTls() {
        @Override
        public @Nullable TlsContext accepting(InetSocketAddress listen) {
          return null;
        }

        @Override
        public @Nullable TlsContext dialing(InetSocketAddress peer) {
          return null;
        }
      };

  /// Returns the certificates of a listen address. Null if it accepts plain connections.
  @Nullable TlsContext accepting(InetSocketAddress listen);

  /// Returns the certificates for a connection to a peer. Null if the peer expects a plain one.
  /// Called on the transport's thread for each dial.
  ///
  /// @throws io.concordkv.tls.TlsException if they are unusable
  @Nullable TlsContext dialing(InetSocketAddress peer);
}

package io.concordkv.transport.peer;

import io.concordkv.tls.TlsException;
import io.concordkv.tls.context.TlsContext;
import java.net.InetSocketAddress;
import java.util.List;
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
  /// @throws TlsException if they are unusable
  @Nullable TlsContext dialing(InetSocketAddress peer);

  /// Whether a connection that was accepted at `listen` may carry frames to a peer with these
  /// addresses. It must protect them as well as a dial to one of the addresses would: with TLS, and
  /// with a check of the peer's certificate.
  default boolean permitsReverse(InetSocketAddress listen, List<InetSocketAddress> peer) {
    try {
      int given = protection(accepting(listen));
      return peer.stream().anyMatch(address -> protection(dialing(address)) <= given);
    } catch (TlsException unusable) {
      return false;
    }
  }

  private static int protection(@Nullable TlsContext tls) {
    return tls == null ? 0 : tls.verifiesPeer() ? 2 : 1;
  }
}

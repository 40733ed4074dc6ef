package io.concordkv.edge.secure;

import io.concordkv.tls.context.CertificateNames;
import io.concordkv.tls.context.TlsContext;
import io.grpc.Attributes;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLPeerUnverifiedException;

/// TLS on the ports for clients.
///
/// @param context the certificates and the demands on clients
/// @param logins whether the common name of a client's certificate is the name of its user
public record ServerTls(TlsContext context, boolean logins) {
  /// Returns a new handler for a connection.
  public SslHandler handler(Channel channel) {
    return context.handler(channel);
  }

  /// Returns the attributes of a connection, with the identity of its client after the handshake.
  public Attributes identify(Attributes connection, SslHandler handler) {
    if (!logins) {
      return connection;
    }
    try {
      return handler.engine().getSession().getPeerCertificates()[0]
              instanceof X509Certificate certificate
          ? ClientCertificate.with(connection, CertificateNames.common(certificate))
          : connection;
    } catch (SSLPeerUnverifiedException e) {
      return connection;
    }
  }
}

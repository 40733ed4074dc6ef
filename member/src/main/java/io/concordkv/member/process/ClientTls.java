package io.concordkv.member.process;

import io.concordkv.edge.secure.NativeSignatures;
import io.concordkv.edge.secure.ServerTls;
import io.concordkv.member.options.KeyspaceOptions;
import io.concordkv.member.options.ListenUrl;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.TlsContext;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Loads the certificates of the ports for clients.
final class ClientTls {
  private static final Logger LOG = LoggerFactory.getLogger(ClientTls.class);

  private ClientTls() {}

  /// Returns the settings for connections to the client addresses of other members.
  static TlsSettings dialing(ServerOptions options) {
    // The permitted names are those of clients, not of members.
    return OwnCertificate.ofClients(options).dialing().withAllowed(List.of(), List.of());
  }

  /// Returns null if no address needs them.
  static @Nullable ServerTls of(ServerOptions options) {
    var tls = options.clientTls();
    var urls =
        Stream.of(
                options.listenClient(),
                options.listenHttp(),
                options.keyspaces().listen().stream().map(KeyspaceOptions.Address::url).toList())
            .flatMap(List::stream);
    if (urls.noneMatch(ListenUrl::secure)) {
      if (tls.usable() || tls.authenticated()) {
        LOG.warn(
            "no client URL begins with https://, so certificates are neither used nor"
                + " required");
      }
      return null;
    }
    var data = Stream.concat(options.listenClient().stream(), options.listenGateway().stream());
    tls.gaps(data.toList()).forEach(gap -> LOG.warn("clients tls {}", gap));
    var complete = OwnCertificate.ofClients(options);
    return new ServerTls(
        TlsContext.server(
                complete.files(), complete.authenticated(), problem -> LOG.warn("tls {}", problem))
            .preferNative(
                NativeSignatures::configure, provider -> LOG.info("clients tls {}", provider)),
        complete.logins());
  }
}

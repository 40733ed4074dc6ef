package io.concordkv.member.process;

import io.concordkv.member.options.ListenUrl;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.member.options.TlsOptions;
import io.concordkv.tls.context.SelfSigned;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The certificates that a node makes for itself with `--auto-tls` and `--peer-auto-tls`. They stay
/// in the data directory, at the places that etcd uses.
final class OwnCertificate {
  private static final List<String> LOCAL = List.of("localhost", "127.0.0.1", "::1");

  private OwnCertificate() {}

  static TlsOptions ofClients(ServerOptions options) {
    var urls = new ArrayList<>(options.listenClient());
    urls.addAll(options.listenHttp());
    return complete(options, options.clientTls(), "client", urls);
  }

  static TlsOptions ofPeers(ServerOptions options) {
    return complete(options, options.peerTls(), "peer", options.listenPeer());
  }

  private static TlsOptions complete(
      ServerOptions options, TlsOptions tls, String use, List<ListenUrl> urls) {
    if (!tls.automatic()) {
      return tls;
    }
    var hosts = new ArrayList<>(LOCAL);
    urls.stream().filter(url -> !url.unix()).map(ListenUrl::host).forEach(hosts::add);
    var directory = Path.of(options.dataDir()).resolve("fixtures").resolve(use);
    var own = SelfSigned.in(directory, hosts, tls.validityYears());
    return tls.withOwn(own.certFile().toString(), own.keyFile().toString());
  }
}

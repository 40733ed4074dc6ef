package io.concordkv.member.process;

import io.concordkv.client.ClientOptions;
import io.concordkv.edge.secure.MemberTls;
import io.concordkv.edge.secure.MemberTls.NamedFiles;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.tls.TlsException;
import io.concordkv.tls.context.TlsContext;
import java.util.ArrayList;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Collects the certificates for other members and clusters, which the server monitors.
final class MemberTlsAssembly {
  private static final Logger LOG = LoggerFactory.getLogger(MemberTlsAssembly.class);

  private MemberTlsAssembly() {}

  static MemberTls of(ServerOptions options, PeerCertificates peers) {
    var files = new ArrayList<>(peers.files());
    try {
      // All peer clusters have the same files.
      options.start().peerClusters().values().stream()
          .map(ClientOptions::tls)
          .filter(Objects::nonNull)
          .findFirst()
          .map(tls -> TlsContext.client(tls, "", true, MemberTlsAssembly::report))
          .ifPresent(context ->
              files.add(new NamedFiles("peer-cluster-cert-file", "peer-cluster-ca-file", context)));
    } catch (TlsException e) {
      // Only endpoints with https:// need the files for a start.
      report(String.valueOf(e.getMessage()));
    }
    return new MemberTls(files, peers.rules(options.advertisePeer()));
  }

  private static void report(String problem) {
    LOG.warn("peer cluster tls {}", problem);
  }
}

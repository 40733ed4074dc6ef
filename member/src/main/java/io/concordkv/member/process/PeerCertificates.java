package io.concordkv.member.process;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.edge.secure.MemberTls.NamedFiles;
import io.concordkv.edge.secure.NativeSignatures;
import io.concordkv.member.options.ListenUrl;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.member.options.TlsOptions;
import io.concordkv.tls.context.OwnPeerRules;
import io.concordkv.tls.context.TlsContext;
import io.concordkv.transport.peer.PeerTls;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The certificates between members. The URL of a member decides whether its connections use TLS.
///
/// Thread-safe.
final class PeerCertificates implements PeerTls {
  private static final Logger LOG = LoggerFactory.getLogger(PeerCertificates.class);

  /// Limit of the remembered contexts. Members that move to ever new hosts would collect more.
  private static final int MAX_HOSTS = 1024;

  private final TlsOptions options;
  private final Set<InetSocketAddress> listening;
  private final @Nullable TlsContext accepting;

  /// Whether an address that no member has uses TLS, as the one of a member that is still unknown.
  private final boolean secureByDefault;

  /// Reports unusable files at the start, and serves no connection. Null without a certificate.
  private final @Nullable TlsContext anyHost;

  private final Map<String, TlsContext> dialing = new ConcurrentHashMap<>();
  private volatile Map<String, Boolean> members = Map.of();

  private PeerCertificates(
      TlsOptions options, Set<InetSocketAddress> listening, boolean secureByDefault) {
    this.options = options;
    this.listening = listening;
    this.secureByDefault = secureByDefault;
    anyHost =
        options.dialing().certFile().isEmpty()
            ? null
            : TlsContext.client(options.dialing(), "", true, PeerCertificates::report);
    accepting =
        listening.isEmpty()
            ? null
            : TlsContext.server(options.files(), options.authenticated(), PeerCertificates::report)
                .preferNative(
                    NativeSignatures::configure, provider -> LOG.info("peers tls {}", provider));
  }

  /// @throws io.concordkv.tls.TlsException if they are unusable
  static PeerCertificates of(ServerOptions options) {
    var secure = options.listenPeer().stream().filter(ListenUrl::secure).toList();
    var files = secure.isEmpty() ? options.peerTls() : OwnCertificate.ofPeers(options);
    if (secure.isEmpty() && (files.usable() || files.authenticated())) {
      LOG.warn(
          "no peer URL begins with https://, so certificates are neither used nor" + " required");
    }
    if (!secure.isEmpty()) {
      files.gaps(options.listenPeer()).forEach(PeerCertificates::report);
    }
    var certificates =
        new PeerCertificates(
            files,
            new HashSet<>(ListenAddresses.of(secure)),
            options.advertisePeer().getFirst().startsWith("https://"));
    certificates.members(options.initialCluster().values().stream().flatMap(List::stream).toList());
    return certificates;
  }

  private static void report(String problem) {
    LOG.warn("peers tls {}", problem);
  }

  /// Returns the certificates whose expiry matters. No member verifies an automatic one.
  List<NamedFiles> files() {
    var files = new ArrayList<NamedFiles>();
    if (anyHost != null && anyHost.verifiesPeer()) {
      boolean separate = !options.dialing().certFile().equals(options.files().certFile());
      files.add(
          new NamedFiles(
              separate ? "peer-client-cert-file" : "peer-cert-file",
              "peer-trusted-ca-file",
              anyHost));
      if (separate && accepting != null) {
        files.add(new NamedFiles("peer-cert-file", "peer-trusted-ca-file", accepting));
      }
    }
    return files;
  }

  /// Returns null if the peer ports have no TLS.
  @Nullable OwnPeerRules rules(List<String> advertisedUrls) {
    var hosts = advertisedUrls.stream().map(url -> NetworkUrl.parse(url).host()).toList();
    return accepting == null || anyHost == null
        ? null
        : new OwnPeerRules(accepting, anyHost, hosts);
  }

  /// Updates the peer URLs of all members.
  void members(Collection<String> urls) {
    members =
        urls.stream()
            .collect(
                Collectors.toMap(
                    NetworkUrl::placeOf,
                    url -> NetworkUrl.schemeOf(url).equals("https"),
                    (one, other) -> one || other));
  }

  @Override
  public @Nullable TlsContext accepting(InetSocketAddress listen) {
    return listening.contains(listen) ? accepting : null;
  }

  @Override
  public @Nullable TlsContext dialing(InetSocketAddress peer) {
    var place = new NetworkUrl("", peer.getHostString(), peer.getPort(), "").place();
    return members.getOrDefault(place, secureByDefault) ? to(peer.getHostString()) : null;
  }

  /// A member without a certificate cannot dial one that has moved to TLS. During a rolling move,
  /// it responds on the plain connections that it accepts from all members anyway.
  @Override
  public boolean permitsReverse(InetSocketAddress listen, List<InetSocketAddress> peer) {
    return (listening.isEmpty() && options.dialing().certFile().isEmpty())
        || PeerTls.super.permitsReverse(listen, peer);
  }

  /// Frees the native memory of the ports' context.
  void release() {
    if (accepting != null) {
      accepting.releaseNative();
    }
  }

  private TlsContext to(String host) {
    if (dialing.size() >= MAX_HOSTS) {
      dialing.clear();
    }
    return dialing.computeIfAbsent(
        host,
        _ ->
            TlsContext.client(options.dialing(), host, true, PeerCertificates::report)
                .preferNative(
                    NativeSignatures::configure,
                    provider -> LOG.info("peers tls to={} {}", host, provider)));
  }
}

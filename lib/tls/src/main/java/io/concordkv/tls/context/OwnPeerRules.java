package io.concordkv.tls.context;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Predicts whether other members would reject this member's peer certificates, by applying its own
/// CAs, revocation list and allowed names to them. This class is internal.
///
/// Members can have different rules; for example, each can allow only the names of the others. So a
/// rule counts only after the own certificates have passed it once.
///
/// Thread-safe.
public final class OwnPeerRules {
  private enum Rule {
    CLIENT,
    SERVER,
    SERVER_HOST,
    CLIENT_ADDRESS
  }

  private final TlsContext accepting;
  private final TlsContext dialing;
  private final List<String> hosts;

  /// Guarded by this.
  private final Set<Rule> passed = EnumSet.noneOf(Rule.class);

  /// Checks the current files.
  ///
  /// @param dialing a client's context for any host
  /// @param hosts the hosts of the advertised peer URLs
  public OwnPeerRules(TlsContext accepting, TlsContext dialing, List<String> hosts) {
    this.accepting = accepting;
    this.dialing = dialing;
    this.hosts = List.copyOf(hosts);
    rejection();
  }

  /// Returns the reason for a rejection of the current files. It reads them and may look up names,
  /// so it blocks.
  public synchronized Optional<String> rejection() {
    var server = accepting.chain().toArray(X509Certificate[]::new);
    var client = dialing.chain().toArray(X509Certificate[]::new);
    String first = null;
    for (var rule : Rule.values()) {
      var reason = violation(rule, server, client);
      if (reason == null) {
        passed.add(rule);
      } else if (first == null && passed.contains(rule)) {
        first = reason;
      }
    }
    return Optional.ofNullable(first);
  }

  private @Nullable String violation(
      Rule rule, X509Certificate[] server, X509Certificate[] client) {
    boolean checksClients = accepting.verifiesPeer() && client.length > 0;
    try {
      return switch (rule) {
        case CLIENT -> {
          if (checksClients) {
            accepting.check().checkClientTrusted(client, "");
          }
          yield null;
        }
        case SERVER -> {
          dialing.check().checkServerTrusted(server, "");
          yield null;
        }
        case SERVER_HOST ->
            !dialing.verifiesPeer()
                    || hosts.stream().anyMatch(CertificateNames.of(server[0])::match)
                ? null
                : forOtherHosts(server[0]);
        case CLIENT_ADDRESS ->
            !checksClients
                    || !accepting.checksAddress()
                    || hosts.stream().anyMatch(host -> ClientAddress.mayMatchHost(client[0], host))
                ? null
                : forOtherHosts(client[0]);
      };
    } catch (CertificateException e) {
      return String.valueOf(e.getMessage());
    }
  }

  private String forOtherHosts(X509Certificate leaf) {
    return "the certificate %s is for %s, not for %s"
        .formatted(
            CertificateNames.describe(leaf), CertificateNames.of(leaf), String.join(" or ", hosts));
  }
}

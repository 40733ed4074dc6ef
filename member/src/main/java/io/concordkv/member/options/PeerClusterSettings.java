package io.concordkv.member.options;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.Credentials;
import io.concordkv.client.Endpoint;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.tls.TlsSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Reads the other clusters that a member may call, as a primary or as a standby.
final class PeerClusterSettings {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private PeerClusterSettings() {}

  /// The options of a client for each cluster, by name.
  static SortedMap<String, ClientOptions> of(ServerSettings settings) {
    var clusters = new TreeMap<String, ClientOptions>();
    endpoints(settings)
        .forEach((name, endpoints) ->
            clusters.put(
                name,
                ClientOptions.of(endpoints)
                    .withDialTimeout(TIMEOUT)
                    .withCallTimeout(TIMEOUT)
                    .withCredentials(credentials(settings))
                    .withTls(tls(settings))));
    return Collections.unmodifiableSortedMap(clusters);
  }

  /// The cluster that a new one follows by itself, or empty if there is none.
  static String standbyOf(ServerSettings settings) {
    var primary = settings.text(ServerSetting.STANDBY_OF).strip().toLowerCase(Locale.ROOT);
    if (!primary.isEmpty() && !endpoints(settings).containsKey(primary)) {
      throw new ConfigException(
          "%s names an unknown cluster. Add --peer-cluster=%s=URL"
              .formatted(settings.origin(ServerSetting.STANDBY_OF), primary));
    }
    return primary;
  }

  /// A URL without a name belongs to the cluster before it.
  private static Map<String, List<Endpoint>> endpoints(ServerSettings settings) {
    var origin = settings.origin(ServerSetting.PEER_CLUSTER);
    var endpoints = new TreeMap<String, List<Endpoint>>();
    var name = "";
    for (var part : settings.list(ServerSetting.PEER_CLUSTER)) {
      int equals = part.indexOf('=');
      if (equals >= 0) {
        name = part.substring(0, equals).strip().toLowerCase(Locale.ROOT);
      }
      if (!name.matches("[a-z0-9][a-z0-9._-]{0,62}")) {
        throw new ConfigException(
            origin + ": \"" + part + "\" is not of the form east=https://host:2379");
      }
      try {
        endpoints
            .computeIfAbsent(name, _ -> new ArrayList<>())
            .add(Endpoint.parse(part.substring(equals + 1).strip()));
      } catch (IllegalArgumentException e) {
        throw new ConfigException(origin + ": " + e.getMessage());
      }
    }
    return endpoints;
  }

  private static Credentials credentials(ServerSettings settings) {
    var user = settings.text(ServerSetting.PEER_CLUSTER_USER);
    int colon = user.indexOf(':');
    if (user.isEmpty()) {
      return Credentials.none();
    } else if (colon <= 0) {
      throw new ConfigException(
          settings.origin(ServerSetting.PEER_CLUSTER_USER) + " must have the form name:password");
    }
    return new Credentials.Password(user.substring(0, colon), user.substring(colon + 1));
  }

  private static @Nullable TlsSettings tls(ServerSettings settings) {
    var certificate = settings.text(ServerSetting.PEER_CLUSTER_CERT_FILE);
    var key = settings.text(ServerSetting.PEER_CLUSTER_KEY_FILE);
    if (certificate.isEmpty() != key.isEmpty()) {
      throw new ConfigException(
          "--peer-cluster-cert-file and --peer-cluster-key-file must be set together");
    }
    var tls =
        TlsSettings.DEFAULT
            .withAuthorities(settings.text(ServerSetting.PEER_CLUSTER_CA_FILE))
            .withCertificate(certificate, key);
    return tls.equals(TlsSettings.DEFAULT) ? null : tls;
  }
}

package io.concordkv.member.options;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.Credentials;
import io.concordkv.client.Endpoint;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.tls.TlsSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The way in which a new member learns the first members of its cluster.
public sealed interface DiscoveryOptions
    permits DiscoveryOptions.Named, DiscoveryOptions.Dns, DiscoveryOptions.Registry, JoinOptions {
  /// `--initial-cluster` names them.
  record Named() implements DiscoveryOptions {}

  /// The SRV records of a DNS domain name them.
  ///
  /// @param service suffix of the names of the services; may be empty
  record Dns(String domain, String service) implements DiscoveryOptions {}

  /// They register themselves in another cluster, which may be an etcd or a ConcordKV.
  ///
  /// @param token name of the new cluster there
  record Registry(String token, ClientOptions client) implements DiscoveryOptions {}

  /// @throws ConfigException if several ways are configured, or one incompletely
  static DiscoveryOptions of(ServerSettings settings) {
    if (settings.given(ServerSetting.JOIN)) {
      return JoinOptions.ofMember(settings);
    } else if (settings.given(ServerSetting.JOIN_SECRET_FILE)) {
      // Without this error, the member would found a cluster of its own.
      throw new ConfigException(settings.origin(ServerSetting.JOIN_SECRET_FILE) + " needs --join");
    } else if (!settings.duration(ServerSetting.REJOIN_AFTER).isZero()) {
      throw new ConfigException(settings.origin(ServerSetting.REJOIN_AFTER) + " needs --join");
    }
    boolean dns = settings.given(ServerSetting.DISCOVERY_SRV);
    boolean token = settings.given(ServerSetting.DISCOVERY_TOKEN);
    boolean endpoints = settings.given(ServerSetting.DISCOVERY_ENDPOINTS);
    if (token != endpoints) {
      throw new ConfigException("--discovery-token and --discovery-endpoints must be set together");
    }
    if ((dns && token) || ((dns || token) && settings.given(ServerSetting.INITIAL_CLUSTER))) {
      throw new ConfigException(
          "choose one of --initial-cluster, --discovery-endpoints and --discovery-srv");
    }
    if (!dns && settings.given(ServerSetting.DISCOVERY_SRV_NAME)) {
      throw new ConfigException(
          settings.origin(ServerSetting.DISCOVERY_SRV_NAME) + " needs --discovery-srv, the domain");
    }
    if (dns) {
      return new Dns(
          settings.text(ServerSetting.DISCOVERY_SRV),
          settings.text(ServerSetting.DISCOVERY_SRV_NAME));
    }
    return token ? registry(settings) : new Named();
  }

  private static DiscoveryOptions registry(ServerSettings settings) {
    try {
      var endpoints =
          settings.list(ServerSetting.DISCOVERY_ENDPOINTS).stream().map(Endpoint::parse).toList();
      return new Registry(
          settings.text(ServerSetting.DISCOVERY_TOKEN),
          ClientOptions.of(endpoints)
              .withDialTimeout(positive(settings, ServerSetting.DISCOVERY_DIAL_TIMEOUT))
              .withCallTimeout(positive(settings, ServerSetting.DISCOVERY_REQUEST_TIMEOUT))
              .withCredentials(credentials(settings))
              .withTls(tls(settings)));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          settings.origin(ServerSetting.DISCOVERY_ENDPOINTS) + ": " + e.getMessage());
    }
  }

  private static Credentials credentials(ServerSettings settings) {
    var user = settings.text(ServerSetting.DISCOVERY_USER);
    var password = settings.text(ServerSetting.DISCOVERY_PASSWORD);
    int colon = password.isEmpty() ? user.indexOf(':') : user.length();
    if (user.isEmpty()) {
      return Credentials.none();
    }
    if (colon <= 0) {
      throw new ConfigException(
          settings.origin(ServerSetting.DISCOVERY_USER) + " needs --discovery-password");
    }
    return new Credentials.Password(
        user.substring(0, colon), password.isEmpty() ? user.substring(colon + 1) : password);
  }

  /// Returns null if nothing asks for TLS. Endpoints with `https://` use it in any case.
  private static @Nullable TlsSettings tls(ServerSettings settings) {
    var files =
        TlsSettings.DEFAULT
            .withAuthorities(settings.text(ServerSetting.DISCOVERY_CACERT))
            .withCertificate(
                settings.text(ServerSetting.DISCOVERY_CERT),
                settings.text(ServerSetting.DISCOVERY_KEY));
    if (settings.flag(ServerSetting.DISCOVERY_INSECURE_SKIP_TLS_VERIFY)) {
      return files.withoutVerification();
    }
    boolean plain = settings.flag(ServerSetting.DISCOVERY_INSECURE_TRANSPORT);
    return plain && files.equals(TlsSettings.DEFAULT) ? null : files;
  }

  private static Duration positive(ServerSettings settings, ServerSetting setting) {
    var time = settings.duration(setting);
    if (time.isZero()) {
      throw new ConfigException(settings.origin(setting) + " must be longer than 0");
    }
    return time;
  }
}

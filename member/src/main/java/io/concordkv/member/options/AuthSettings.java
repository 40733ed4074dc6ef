package io.concordkv.member.options;

import io.concordkv.base.text.Periods;
import io.concordkv.edge.auth.AuthOptions;
import io.concordkv.edge.auth.JwtTokens;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.plugin.host.PluginDirectory;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Reads the settings for logins.
final class AuthSettings {
  private static final List<String> JWT = List.of("sign-method", "priv-key", "pub-key", "ttl");
  private static final long MAX_TTL_SECONDS = Integer.MAX_VALUE;

  private AuthSettings() {}

  static AuthOptions of(ServerSettings settings, PluginDirectory plugins) {
    boolean required = settings.flag(ServerSetting.REQUIRE_AUTH);
    if (required && !settings.flag(ServerSetting.CLIENT_CERT_AUTH)) {
      throw new ConfigException(
          settings.origin(ServerSetting.REQUIRE_AUTH)
              + " needs --client-cert-auth: only a certificate for root can then enable authentication");
    }
    return new AuthOptions(
        Math.toIntExact(settings.number(ServerSetting.BCRYPT_COST, 0, Integer.MAX_VALUE)),
        ttl(settings),
        jwt(settings.text(ServerSetting.AUTH_TOKEN), settings.origin(ServerSetting.AUTH_TOKEN)),
        PluginOptions.authenticators(settings, plugins),
        required);
  }

  /// Returns null for sessions.
  private static @Nullable JwtTokens jwt(String text, String origin) {
    var parts = text.split(",", -1);
    if (text.isEmpty() || parts[0].equals("simple")) {
      return null;
    }
    if (!parts[0].equals("jwt")) {
      throw new ConfigException(origin + " must be simple or begin with jwt,");
    }
    var options = new TreeMap<String, String>();
    for (var part : List.of(parts).subList(1, parts.length)) {
      int equals = part.indexOf('=');
      var name = equals < 0 ? part : part.substring(0, equals);
      if (equals < 0
          || !JWT.contains(name)
          || options.put(name, part.substring(equals + 1)) != null) {
        throw new ConfigException(
            "%s: %s is not one of %s, each given once as name=value".formatted(origin, part, JWT));
      }
    }
    try {
      return new JwtTokens(
          options.getOrDefault("sign-method", ""),
          options.getOrDefault("priv-key", ""),
          options.getOrDefault("pub-key", ""),
          Periods.parseTimer(options.getOrDefault("ttl", "5m")),
          InstantSource.system());
    } catch (NumberFormatException noDuration) {
      throw new ConfigException(origin + ": ttl must be a duration, such as 5m");
    } catch (IllegalArgumentException e) {
      throw new ConfigException(origin + ": " + e.getMessage());
    }
  }

  /// As in etcd, the default replaces 0.
  private static Duration ttl(ServerSettings settings) {
    long seconds = settings.number(ServerSetting.AUTH_TOKEN_TTL, 0, MAX_TTL_SECONDS);
    return seconds == 0 ? AuthOptions.DEFAULT.sessionTtl() : Duration.ofSeconds(seconds);
  }
}

package io.concordkv.member.options;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.edge.metrics.MemberMetrics;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.server.HttpRules;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/// Reads the settings for HTTP requests.
final class HttpSettings {
  private HttpSettings() {}

  static HttpRules of(ServerSettings settings) {
    return new HttpRules(
        settings.list(ServerSetting.CORS),
        settings.list(ServerSetting.HOST_WHITELIST),
        settings.flag(ServerSetting.ENABLE_GRPC_GATEWAY),
        settings.flag(ServerSetting.ENABLE_PPROF),
        extensive(settings),
        new MemberMetrics(),
        List.of(),
        console(settings),
        ownHosts(settings));
  }

  private static boolean console(ServerSettings settings) {
    boolean wanted =
        settings.given(ServerSetting.ENABLE_CONSOLE)
            ? settings.flag(ServerSetting.ENABLE_CONSOLE)
            : !settings.likeEtcd();
    return wanted && settings.flag(ServerSetting.ENABLE_GRPC_GATEWAY);
  }

  private static Set<String> ownHosts(ServerSettings settings) {
    return settings.list(ServerSetting.ADVERTISE_CLIENT_URLS).stream()
        .filter(url -> NetworkUrl.schemeOf(url).startsWith("http"))
        .map(url -> NetworkUrl.parse(url).host().toLowerCase(Locale.ROOT))
        .collect(Collectors.toSet());
  }

  private static boolean extensive(ServerSettings settings) {
    return switch (settings.text(ServerSetting.METRICS)) {
      case "basic" -> false;
      case "extensive" -> true;
      default ->
          throw new ConfigException(
              settings.origin(ServerSetting.METRICS) + " must be basic or extensive");
    };
  }
}

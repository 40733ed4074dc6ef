package io.concordkv.cli.config;

import io.concordkv.server.HttpRules;
import io.concordkv.server.metrics.MemberMetrics;
import java.util.List;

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
        List.of());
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

package io.concordkv.member.options;

import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.server.ConnectionRules;
import io.concordkv.server.ServerConfig;
import java.time.Duration;

/// Reads the settings for serving clients: connections, logins and HTTP.
final class ServingSettings {
  /// Minimum ping interval that gRPC servers written in Go apply by default.
  private static final Duration UNTOLD_PING = Duration.ofMinutes(5);

  /// The maximum of an unsigned 32-bit counter.
  private static final long MAX_STREAMS = 0xFFFF_FFFFL;

  private ServingSettings() {}

  /// Addresses, certificates and the limits of requests keep their defaults: the start sets them.
  static ServerConfig of(ServerSettings settings) {
    var plugins = PluginOptions.directory(settings);
    return ServerConfig.builder()
        .plugins(plugins)
        .electionTimeout(NodeSettings.electionTimeout(settings))
        .connections(connections(settings))
        .auth(AuthSettings.of(settings, plugins))
        .httpRules(HttpSettings.of(settings))
        .slowCalls(LogOptions.of(settings).slowCalls())
        .tracing(TracingSettings.of(settings))
        .settings(settings.describe())
        .build();
  }

  private static ConnectionRules connections(ServerSettings settings) {
    long streams = settings.number(ServerSetting.MAX_CONCURRENT_STREAMS, 0, MAX_STREAMS);
    var shortestPing = settings.duration(ServerSetting.GRPC_KEEPALIVE_MIN_TIME);
    return new ConnectionRules(
        streams == 0 ? Integer.MAX_VALUE : (int) Math.min(streams, Integer.MAX_VALUE),
        shortestPing.isZero() ? UNTOLD_PING : shortestPing,
        settings.duration(ServerSetting.GRPC_KEEPALIVE_INTERVAL),
        settings.duration(ServerSetting.GRPC_KEEPALIVE_TIMEOUT));
  }
}

package io.concordkv.cli.options;

import io.concordkv.cli.config.ConfigException;
import io.concordkv.cli.config.ServerSetting;
import io.concordkv.cli.config.ServerSettings;
import io.concordkv.server.trace.TracingRules;
import java.net.URI;
import java.net.URISyntaxException;
import org.jspecify.annotations.Nullable;

/// Reads the settings of traces. As in etcd, they are checked only if tracing is enabled.
final class TracingSettings {
  private static final int MAX_PORT = 65_535;

  private TracingSettings() {}

  /// Null if tracing is disabled.
  static @Nullable TracingRules of(ServerSettings settings) {
    if (!settings.flag(ServerSetting.ENABLE_DISTRIBUTED_TRACING)) {
      return null;
    }
    var collector = collector(settings);
    var instance = ServerSetting.DISTRIBUTED_TRACING_INSTANCE_ID;
    return new TracingRules(
        collector.getHost(),
        collector.getPort(),
        settings.text(ServerSetting.DISTRIBUTED_TRACING_SERVICE_NAME),
        settings.text(settings.given(instance) ? instance : ServerSetting.NAME),
        (int)
            settings.number(
                ServerSetting.DISTRIBUTED_TRACING_SAMPLING_RATE, 0, TracingRules.MILLION));
  }

  private static URI collector(ServerSettings settings) {
    var text = settings.text(ServerSetting.DISTRIBUTED_TRACING_ADDRESS);
    try {
      var address = new URI("//" + text);
      int port = address.getPort();
      if (port > 0 && port <= MAX_PORT && text.equals(address.getHost() + ":" + port)) {
        return address;
      }
    } catch (URISyntaxException e) {
      // reported below
    }
    throw new ConfigException(
        "%s: \"%s\" is not a host with a port, as localhost:4317"
            .formatted(settings.origin(ServerSetting.DISTRIBUTED_TRACING_ADDRESS), text));
  }
}

package io.concordkv.member.options;

import io.concordkv.edge.trace.TracingRules;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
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
    var address = settings.text(ServerSetting.DISTRIBUTED_TRACING_ADDRESS);
    int port = port(settings, address);
    var instance = ServerSetting.DISTRIBUTED_TRACING_INSTANCE_ID;
    return new TracingRules(
        address.substring(0, address.lastIndexOf(':')),
        port,
        settings.text(ServerSetting.DISTRIBUTED_TRACING_SERVICE_NAME),
        settings.text(settings.given(instance) ? instance : ServerSetting.NAME),
        (int)
            settings.number(
                ServerSetting.DISTRIBUTED_TRACING_SAMPLING_RATE, 0, TracingRules.MILLION));
  }

  private static int port(ServerSettings settings, String text) {
    try {
      // URI finds no host in a name with an underscore.
      var plain = text.startsWith("[") ? text : text.replace('_', 'x');
      var address = new URI("//" + plain);
      int port = address.getPort();
      if (port > 0 && port <= MAX_PORT && plain.equals(address.getHost() + ":" + port)) {
        return port;
      }
    } catch (URISyntaxException e) {
      // reported below
    }
    throw new ConfigException(
        "%s: \"%s\" is not a host with a port, as localhost:4317"
            .formatted(settings.origin(ServerSetting.DISTRIBUTED_TRACING_ADDRESS), text));
  }
}

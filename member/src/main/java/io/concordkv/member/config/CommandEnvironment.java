package io.concordkv.member.config;

import java.util.Map;

/// The settings of a server that all other commands read from their environment.
public final class CommandEnvironment {
  private static final String PROXY_SWITCH = "CONCORD_PROXY_FROM_ENV";

  private CommandEnvironment() {}

  /// Applies the settings to this process.
  ///
  /// @throws ConfigException if a server would refuse one of them, too
  public static void use(Map<String, String> environment) {
    var value = new ServerSettings.Value(environment.getOrDefault(PROXY_SWITCH, ""), PROXY_SWITCH);
    var _ = UnsupportedFlags.accept("proxy-from-env", value);
    EncryptionSettings.use(environment);
  }
}

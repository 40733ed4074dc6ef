package io.concordkv.plugin;

import java.util.Set;

/// Creates an [Authenticator]. A plugin names at most one such class in
/// `META-INF/services/io.concordkv.plugin.AuthenticatorFactory`.

public interface AuthenticatorFactory {
  /// Checks the settings. It should not need another system, so that the process starts during an
  /// outage of that system.
  ///
  /// @throws IllegalArgumentException if a setting is wrong; users see the message
  Authenticator create(PluginSettings settings) throws Exception;

  /// The method that a member calls, from version 2 of the API on. Override it if a group has
  /// several spellings.
  ///
  /// @param groups the groups that have roles. A verdict must spell them in exactly this way
  default Authenticator create(PluginSettings settings, Set<String> groups) throws Exception {
    return create(settings);
  }
}

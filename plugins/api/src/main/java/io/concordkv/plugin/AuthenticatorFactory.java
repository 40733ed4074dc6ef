package io.concordkv.plugin;

import java.util.Set;

/// Creates an [Authenticator]. A plugin names at most one such class in
/// `META-INF/services/io.concordkv.plugin.AuthenticatorFactory`.

public interface AuthenticatorFactory {
  /// Validates the settings and creates the authenticator. It should not contact the external
  /// system, so that a member can start while that system is down.
  ///
  /// @throws IllegalArgumentException if a setting is invalid; users see the message
  Authenticator create(PluginSettings settings) throws Exception;

  /// The method that a member calls, from version 2 of the API on. Override it if a group has
  /// several spellings.
  ///
  /// @param groups the groups that have roles. A verdict must spell them in exactly this way
  default Authenticator create(PluginSettings settings, Set<String> groups) throws Exception {
    return create(settings);
  }
}

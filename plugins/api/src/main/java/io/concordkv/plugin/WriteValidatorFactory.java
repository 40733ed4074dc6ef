package io.concordkv.plugin;

/// Creates a [WriteValidator]. A plugin names at most one such class in
/// `META-INF/services/io.concordkv.plugin.WriteValidatorFactory`.
public interface WriteValidatorFactory {
  /// Validates the settings and creates the validator. The settings come from a keyspace's root
  /// user, who may be an untrusted tenant, so never use them as file or host names.
  ///
  /// @throws IllegalArgumentException if a setting is invalid; users see the message
  WriteValidator create(PluginSettings settings) throws Exception;

  /// Rejects likely mistakes in the settings of a new validator, after [#create] has accepted them.
  /// Stored validators are not checked, so these rules may become stricter. Since version 4 of the
  /// API.
  ///
  /// @throws IllegalArgumentException if a setting is doubtful; users see the message
  default void checkNew(PluginSettings settings) throws Exception {}

  /// The most heap that [#create] needs. The member reserves it first.
  default long memoryBytes(PluginSettings settings) {
    return 0;
  }
}

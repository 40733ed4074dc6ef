package io.concordkv.plugin;

/// Creates a [WriteValidator]. A plugin names at most one such class in
/// `META-INF/services/io.concordkv.plugin.WriteValidatorFactory`.
public interface WriteValidatorFactory {
  /// Checks the settings. They come from the root of a keyspace, who may be a tenant: do not take
  /// them as names of files or hosts.
  ///
  /// @throws IllegalArgumentException if a setting is wrong; users see the message
  WriteValidator create(PluginSettings settings) throws Exception;

  /// The most heap that [#create] needs. The member reserves it first.
  default long memoryBytes(PluginSettings settings) {
    return 0;
  }
}

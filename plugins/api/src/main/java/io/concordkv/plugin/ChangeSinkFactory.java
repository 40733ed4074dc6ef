package io.concordkv.plugin;

/// Creates a [ChangeSink]. A plugin names at most one such class in
/// `META-INF/services/io.concordkv.plugin.ChangeSinkFactory`.
public interface ChangeSinkFactory {
  /// Checks the settings. It should not need another system, so that the process starts during an
  /// outage of that system.
  ///
  /// @throws IllegalArgumentException if a setting is wrong; users see the message
  ChangeSink create(PluginSettings settings) throws Exception;
}

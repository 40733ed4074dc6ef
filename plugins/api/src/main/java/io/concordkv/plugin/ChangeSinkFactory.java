package io.concordkv.plugin;

/// Creates a [ChangeSink]. A plugin names at most one such class in
/// `META-INF/services/io.concordkv.plugin.ChangeSinkFactory`.
public interface ChangeSinkFactory {
  /// Validates the settings and creates the sink. It should not contact the receiver, so that the
  /// process can start while the receiver is down.
  ///
  /// @throws IllegalArgumentException if a setting is invalid; users see the message
  ChangeSink create(PluginSettings settings) throws Exception;
}

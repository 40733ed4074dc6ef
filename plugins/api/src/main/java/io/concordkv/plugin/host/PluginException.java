package io.concordkv.plugin.host;

import org.jspecify.annotations.Nullable;

/// A plugin is missing, has failed, or has exceeded its time. The message begins with its name.
public final class PluginException extends RuntimeException {
  /// Creates an exception with the message `plugin NAME: PROBLEM`.
  public PluginException(String plugin, String problem, @Nullable Throwable cause) {
    super("plugin " + plugin + ": " + problem, cause);
  }
}

package io.concordkv.cli.plugin;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.plugin.host.PluginDirectory;
import io.concordkv.plugin.host.PluginException;
import io.concordkv.storage.engine.EngineProvider;
import io.concordkv.storage.engine.Engines;
import java.util.Map;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/// The option `--plugin-dir` of the commands that load plugins.
public final class PluginOption {
  @Option(
      names = "--plugin-dir",
      paramLabel = "DIRECTORY",
      scope = ScopeType.INHERIT,
      description = "directory of additional plugins (CONCORD_PLUGIN_DIR)")
  private String directory = "";

  /// The shipped plugins and the further ones.
  public PluginDirectory plugins(Map<String, String> environment) {
    try {
      return PluginDirectory.of(directory(environment));
    } catch (IllegalArgumentException e) {
      throw new CommandFailure(ExitCode.BAD_ARGUMENTS, "--plugin-dir: " + e.getMessage());
    }
  }

  private String directory(Map<String, String> environment) {
    return directory.isEmpty() ? environment.getOrDefault("CONCORD_PLUGIN_DIR", "") : directory;
  }

  /// Adds the engines of the further plugins to this process. An unusable plugin only causes a
  /// warning.
  public void registerEngines(CommandSession session) {
    if (directory(session.environment()).isEmpty()) {
      return;
    }
    var plugins = plugins(session.environment());
    for (var name : plugins.names()) {
      try {
        var plugin = plugins.open(name);
        plugin.run(() -> plugin.services(EngineProvider.class).forEach(Engines::register));
      } catch (PluginException e) {
        session.err().println("Warning: " + e.getMessage());
      }
    }
  }
}

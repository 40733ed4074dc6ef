package io.concordkv.cli.process;

import io.concordkv.cli.dump.EncryptedPaths;
import io.concordkv.cli.gateway.GatewayCommand;
import io.concordkv.cli.help.CommandExamples;
import io.concordkv.cli.logging.StartMessages;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.outcome.ProgramVersion;
import io.concordkv.edge.wire.ProgramBuild;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.EncryptionSettings;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.member.discovery.NameCaches;
import io.concordkv.member.options.LogOptions;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.node.EtcdDirectoryImport;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.protocol.ClusterFeature;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// The commands `concord server` and `concord etcd`. The latter has the defaults of etcd, which it
/// replaces.
///
/// @param prefixes prefixes of environment variables, in order of precedence
/// @param dataDir default data directory
/// @param fileAlone whether a configuration file replaces flags and variables
public record ServerCommand(String name, List<String> prefixes, String dataDir, boolean fileAlone) {
  public static ServerCommand server() {
    return new ServerCommand("concord server", List.of("CONCORD_", "ETCD_"), "data", false);
  }

  public static ServerCommand etcd() {
    return new ServerCommand("etcd", List.of("ETCD_"), "{name}.etcd", true);
  }

  /// Runs until the server stops. Returns an exit code if it cannot start.
  public int run(List<String> arguments) {
    if (fileAlone && GatewayCommand.knows(arguments)) {
      return GatewayCommand.run(arguments);
    }
    if (has(arguments, "version")) {
      System.out.println("etcd Version: " + ProgramVersion.API);
      System.out.println("ConcordKV Version: " + ProgramVersion.own());
      System.out.println("Format Version: " + ClusterFeature.FORMAT_VERSION);
      System.out.println("Git SHA: " + ProgramBuild.COMMIT);
      return ExitCode.OK.number();
    }
    if (has(arguments, "help") || arguments.contains("-h")) {
      System.out.print(usage());
      return ExitCode.OK.number();
    }
    NameCaches.disable();
    Start start;
    var messages = new StartMessages(false);
    try {
      var settings = ServerSettings.of(arguments, System.getenv(), prefixes, fileAlone);
      messages = new StartMessages(LogOptions.json(settings));
      start = read(settings);
    } catch (ConfigException e) {
      messages.error(e.getMessage() + "\nRun '" + name + " --help' for all settings.");
      return ExitCode.ERROR.number();
    }
    return ServerProcess.run(start.options, start.notes);
  }

  /// @param notes texts for the log
  record Start(ServerOptions options, List<String> notes) {}

  /// Reads the settings of a server and prints warnings about them.
  Start read(List<String> arguments, Map<String, String> environment) {
    return read(ServerSettings.of(arguments, environment, prefixes, fileAlone));
  }

  private Start read(ServerSettings settings) {
    try {
      var options = ServerOptions.of(settings, dataDir, ServerCommand::hasData);
      EncryptionSettings.use(settings);
      return new Start(options, settings.notes());
    } finally {
      settings.warnings().forEach(new StartMessages(LogOptions.json(settings))::warning);
    }
  }

  /// Whether a data directory names the members, so that no setting has to.
  private static boolean hasData(String directory) {
    return EncryptedPaths.isFile(Path.of(directory, MemberIdentity.FILE))
        || EncryptedPaths.isFile(Path.of(directory, EtcdDirectoryImport.DATABASE));
  }

  private static boolean has(List<String> arguments, String flag) {
    return arguments.contains("--" + flag)
        || arguments.contains("-" + flag)
        || arguments.contains("--" + flag + "=true");
  }

  private String usage() {
    var text = new StringBuilder("Usage: " + name + " [flags]\n");
    text.append(CommandExamples.section(fileAlone ? "concord etcd" : name)).append("\nFlags:\n");
    for (var setting : ServerSetting.values()) {
      var otherwise = setting.otherwise().isEmpty() ? "" : " (" + setting.otherwise() + ")";
      text.append("  --%-30s %s%s%n".formatted(setting.key(), setting.meaning(), otherwise));
    }
    return text.append("\nEvery setting is also an environment variable (")
        .append(prefixes.getFirst())
        .append("DATA_DIR) and a key of the file.\n")
        .append(
            fileAlone
                ? "A file replaces all flags and variables. Without one, a flag takes precedence"
                    + " over a variable.\n"
                : "For each setting, flags take precedence over variables, and variables over the"
                    + " file.\n")
        .append(
            "Flags are --flag value, --flag=value, or the same with one dash; the last one wins.\n")
        .toString();
  }
}

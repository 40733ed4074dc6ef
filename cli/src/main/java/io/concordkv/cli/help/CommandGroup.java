package io.concordkv.cli.help;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine;

/// The commands of `concord` by task. Common groups and common commands come first.
public enum CommandGroup {
  KEYS("Read and write keys", "put get del add watch txn lease shell"),
  SERVERS("Run servers", "server cluster demo etcd"),
  HEALTH("Check a cluster", "status doctor top du endpoint alarm watchers connections check"),
  COPIES(
      "Back up and move data", "backup snapshot standby import export shadow migrate make-mirror"),
  ACCESS("Control access", "user role auth tenant setup issue-secrets encryption audit"),
  APPLICATIONS("Build applications", "keyspace transaction lock elect index series validator sink"),
  MEMBERS(
      "Change members and placement", "member move-leader node shard datacenter upgrade downgrade"),
  STORAGE("Maintain and repair storage", "compact defrag recover dump engine"),
  PROGRAM("Learn about this program", "help options version plugin completion");

  /// The commands that read their own arguments, and so are unknown to the parser.
  private static final Map<String, String> PROGRAMS =
      Map.of(
          "server", "Run a member; concord server --help lists its settings",
          "cluster", "Start or stop a cluster on this machine, for trials",
          "demo", "Run a cluster with sample data, to show the web console",
          "etcd", "Run a member with the flags and the environment of etcd",
          "encryption", "Make keys for encrypted data, and show which ones are in use",
          "audit", "Verify an audit log",
          "recover", "Restart with one member after a permanent loss of the quorum");

  private final String title;
  private final String commands;

  CommandGroup(String title, String commands) {
    this.title = title;
    this.commands = commands;
  }

  public String title() {
    return title;
  }

  public List<String> commands() {
    return List.of(commands.split(" "));
  }

  /// Returns the purpose of a command in one line, or nothing if `root` lacks the command.
  public static Optional<String> summary(CommandLine root, String name) {
    var command = root.getSubcommands().get(name);
    return command == null
        ? Optional.ofNullable(PROGRAMS.get(name))
        : Optional.of(command.getCommandSpec().usageMessage().description()[0]);
  }
}

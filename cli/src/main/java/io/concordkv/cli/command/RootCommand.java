package io.concordkv.cli.command;

import io.concordkv.cli.outcome.ProgramVersion;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// The parent of all commands that connect to a cluster.
@Command(
    name = "concord",
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    description = "A distributed, strongly consistent key-value store that speaks the etcd v3 API",
    footer = {
      "",
      "concord COMMAND --help explains a command. concord help exit-codes lists the exit codes.",
      "Scripts for etcdctl work with concord: commands, options, output and exit codes are the"
          + " same."
    })
public final class RootCommand {
  @Mixin private final GlobalOptions options;
  private final CommandSession session;

  public RootCommand(CommandSession session) {
    this.session = session;
    options = new GlobalOptions(session.environment());
  }

  public CommandSession session() {
    return session;
  }

  public GlobalOptions options() {
    return options;
  }
}

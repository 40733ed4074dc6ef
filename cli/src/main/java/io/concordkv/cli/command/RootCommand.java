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
      "concord server   run a node (concord server --help lists its settings)",
      "concord etcd     run a node with the flags and the environment of etcd",
      "concord cluster  start or stop three nodes on this machine",
      "concord demo     run a cluster with sample data, to show the web console",
      "concord recover  restart with one member after a permanent loss of the quorum",
      "concord audit    verify an audit log",
      "concord encryption  make keys for encrypted data, and show which ones are in use",
      "concord shell    an interactive prompt",
      "concord dump     print the files of a node: log, state, tables",
      "concord engine   maintain embedded stores: verify, repair, back up, migrate",
      "concord help exit-codes   list the exit codes",
      "",
      "Scripts for etcdctl work with concord: commands, options, output and exit codes are the"
          + " same."
    })
public final class RootCommand {
  @Mixin private final GlobalOptions options = new GlobalOptions();
  private final CommandSession session;

  public RootCommand(CommandSession session) {
    this.session = session;
  }

  public CommandSession session() {
    return session;
  }

  public GlobalOptions options() {
    return options;
  }
}

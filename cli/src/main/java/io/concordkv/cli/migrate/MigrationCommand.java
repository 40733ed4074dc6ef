package io.concordkv.cli.migrate;

import io.concordkv.cli.command.CommandRunner;
import io.concordkv.cli.command.RootCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/// The parent of the commands that move data of other systems into a cluster.
@Command(
    name = "migrate",
    mixinStandardHelpOptions = true,
    description = "Move a running etcd cluster into a ConcordKV cluster")
public final class MigrationCommand implements Runnable {
  @Override
  public void run() {
    throw new CommandFailure(
        ExitCode.BAD_ARGUMENTS,
        "missing subcommand: migrate from-etcd --endpoints=ETCD --to=CONCORDKV");
  }

  /// Returns the command with its subcommands.
  public static CommandLine line(RootCommand root) {
    var line = new CommandLine(new MigrationCommand());
    line.addSubcommand(new FromEtcdCommand(root));
    return CommandRunner.literal(line);
  }
}

package io.concordkv.cli.reference;

import io.concordkv.cli.CommandRun;
import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.command.RootCommand;
import io.concordkv.cli.local.ClusterCommand;
import io.concordkv.cli.maintenance.AuditCommand;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.process.EncryptionCommand;
import io.concordkv.cli.process.RecoverCommand;
import io.concordkv.cli.process.ServerCommand;
import io.concordkv.cli.process.SnapshotFiles;
import io.concordkv.cli.shell.SharedCommands;
import io.concordkv.cli.shell.ShellCommand;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import picocli.CommandLine;

/// The commands of the parser, and the programs that read their own arguments.
final class AllCommands {
  static final Map<String, ToIntFunction<List<String>>> PROGRAMS =
      Map.of(
          "server", ServerCommand.server()::run,
          "etcd", ServerCommand.etcd()::run,
          "cluster", ClusterCommand::run,
          "demo", ClusterCommand::demo,
          "audit", AuditCommand::run,
          "encryption", EncryptionCommand::run,
          "recover", RecoverCommand::run,
          "snapshot", SnapshotFiles::run);

  private AllCommands() {}

  static CommandLine root() {
    var session =
        new CommandSession(
            InputStream.nullInputStream(),
            new ResultOutput(OutputStream.nullOutputStream()),
            new PrintStream(OutputStream.nullOutputStream()),
            Map.of());
    return ShellCommand.addTo(SharedCommands.line(new RootCommand(session)));
  }

  /// Returns a command, and then all commands below it. Aliases do not count.
  static Stream<CommandLine> tree(CommandLine command) {
    return Stream.concat(
        Stream.of(command),
        command.getSubcommands().values().stream().distinct().flatMap(AllCommands::tree));
  }

  /// Returns the help of one of the [#PROGRAMS].
  static String help(String program, String... subcommand) {
    var words = Stream.concat(Stream.of(subcommand), Stream.of("--help")).toArray(String[]::new);
    return CommandRun.printing(Objects.requireNonNull(PROGRAMS.get(program)), words).succeeded();
  }
}

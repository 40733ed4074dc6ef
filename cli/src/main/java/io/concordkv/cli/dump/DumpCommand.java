package io.concordkv.cli.dump;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.cli.command.CommandRunner;
import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ResultOutput;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The parent of all commands that print files.
@Command(
    name = "dump",
    mixinStandardHelpOptions = true,
    description = "Print the files of a node, which may be running",
    footer = {
      "",
      "The command takes no lock and never writes to the directory of the node. It "
          + "reports damage with file and offset, after all data before it, and ends with exit "
          + "code 3.",
      "In JSON, every line is an object, and ids are decimal strings; see "
          + "docs/reference/command-line.md."
    })
public final class DumpCommand implements Runnable {
  @Override
  public void run() {
    throw new CommandFailure(
        ExitCode.BAD_ARGUMENTS,
        "missing subcommand: dump wal, snapshot, sst, values, manifest or pb (see concord dump"
            + " --help)");
  }

  /// Returns the command with its subcommands.
  public static CommandLine line(CommandSession session) {
    var line = new CommandLine(new DumpCommand());
    line.addSubcommand(new WalCommand(session));
    line.addSubcommand(new DumpSnapshotCommand(session));
    line.addSubcommand(new SstCommand(session));
    line.addSubcommand(new ValuesCommand(session));
    line.addSubcommand(new ManifestCommand(session));
    line.addSubcommand(new PbCommand(session));
    return CommandRunner.literal(line);
  }

  /// Base class of the subcommands.
  abstract static class Part implements Callable<Integer> {
    @Option(
        names = {"-o", "--output"},
        paramLabel = "text|json",
        description = "readable lines or JSON lines (default: text)")
    private String output = "text";

    private final CommandSession session;

    Part(CommandSession session) {
      this.session = session;
    }

    abstract void run(ResultOutput out);

    @Override
    public final Integer call() {
      var out = session.out();
      var _ = json();
      try {
        run(out);
      } catch (CorruptionError | ConcordException damaged) {
        throw new CommandFailure(ExitCode.INVALID_INPUT, String.valueOf(damaged.getMessage()));
      } catch (FileException unreadable) {
        throw new CommandFailure(ExitCode.IO, String.valueOf(unreadable.getMessage()));
      } finally {
        out.flush();
      }
      return ExitCode.OK.number();
    }

    final CommandSession session() {
      return session;
    }

    /// Prints a note that is no part of the result.
    final void note(String text) {
      session.err().println("Note: " + text);
    }

    final boolean json() {
      return switch (output) {
        case "json" -> true;
        case "text" -> false;
        default ->
            throw new CommandFailure(
                ExitCode.BAD_FEATURE,
                "unsupported output format \"" + output + "\" (use text or json)");
      };
    }

    final Supplier<OutputRow> rows() {
      return json() ? OutputRow::json : OutputRow::text;
    }

    static CommandFailure notOne(Object path, String what) {
      return new CommandFailure(ExitCode.INVALID_INPUT, path + " is not " + what);
    }
  }
}

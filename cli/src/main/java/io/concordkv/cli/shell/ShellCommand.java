package io.concordkv.cli.shell;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.command.RootCommand;
import io.concordkv.cli.help.HelpLayout;
import io.concordkv.cli.outcome.ProgramVersion;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/// Starts a prompt if there is a terminal; otherwise runs each line of standard input as a command.
@Command(
    name = "shell",
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    description = "An interactive prompt, or commands from standard input")
public final class ShellCommand implements Callable<Integer> {
  private final RootCommand root;

  public ShellCommand(RootCommand root) {
    this.root = root;
  }

  /// Adds this command to the line of a [RootCommand], and returns that line.
  public static CommandLine addTo(CommandLine line) {
    return line.addSubcommand(
        HelpLayout.install(new CommandLine(new ShellCommand(line.getCommand()))));
  }

  @Override
  @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null again if a stream is redirected.
  public Integer call() throws IOException {
    CommandSession session = root.session();
    var console = System.console();
    return console != null && console.isTerminal()
        ? new InteractivePrompt(session, root.options()).run()
        : new ScriptRunner(session, root.options()).run();
  }
}

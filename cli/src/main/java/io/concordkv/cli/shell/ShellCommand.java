package io.concordkv.cli.shell;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.command.RootCommand;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/// Starts a prompt if there is a terminal; otherwise runs each line of standard input as a command.
@Command(name = "shell", description = "An interactive prompt, or commands from standard input")
public final class ShellCommand implements Callable<Integer> {
  private final RootCommand root;

  public ShellCommand(RootCommand root) {
    this.root = root;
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

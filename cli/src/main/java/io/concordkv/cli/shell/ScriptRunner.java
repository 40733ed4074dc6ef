package io.concordkv.cli.shell;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.text.InputLines;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/// Runs all commands from a pipe or a file. The exit code is that of the last failed command.
final class ScriptRunner {
  private final InputLines lines;
  private final LineInterpreter interpreter;
  private final PrintStream err;
  private int number;

  ScriptRunner(CommandSession session, GlobalOptions options) {
    this.err = session.err();
    this.lines = new InputLines(session.in());
    this.interpreter = new LineInterpreter(session.inShell(new LineInput(this::next)), options);
  }

  int run() {
    var exit = ExitCode.OK.number();
    for (var line = next(); line != null && !interpreter.over(); line = next()) {
      var first = number;
      var code = interpreter.run(line);
      if (code == ExitCode.OUTPUT_CLOSED.number()) {
        return code;
      }
      if (code != ExitCode.OK.number()) {
        err.println("That was line " + first + " of the commands.");
        exit = code;
      }
    }
    return exit;
  }

  private @Nullable String next() {
    try {
      number++;
      return lines.next();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the commands", e);
    }
  }
}

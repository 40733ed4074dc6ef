package io.concordkv.cli.shell;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.command.RootCommand;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.text.WordSplitter;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/// Runs single lines. The options of the shell apply to every line, unless the line overrides them.
final class LineInterpreter {
  private final CommandSession session;
  private final GlobalOptions options;
  private boolean over;

  LineInterpreter(CommandSession session, GlobalOptions options) {
    this.session = session;
    this.options = options;
  }

  /// Whether the user has ended the shell.
  boolean over() {
    return over;
  }

  /// Whether `word` is the program name. Documents show it in front of commands, and users paste
  /// them.
  private static boolean isProgram(String word) {
    return word.equals("concord") || word.endsWith("/concord");
  }

  int run(String line) {
    List<String> words;
    try {
      words = WordSplitter.of(line);
    } catch (IllegalArgumentException e) {
      session.err().println("Error: " + e.getMessage());
      return ExitCode.BAD_ARGUMENTS.number();
    }
    if (words.isEmpty() || words.getFirst().startsWith("#")) {
      return ExitCode.OK.number();
    }
    if (isProgram(words.getFirst()) && words.size() > 1) {
      words = words.subList(1, words.size());
    }
    var name = words.getFirst().toLowerCase(Locale.ROOT);
    if (name.equals("exit") || name.equals("quit")) {
      if (words.size() > 1) {
        session.err().println("Error: " + name + " takes no argument");
        return ExitCode.BAD_ARGUMENTS.number();
      }
      over = true;
      return ExitCode.OK.number();
    }
    var root = new RootCommand(session);
    var inherited = options.passTo(root.options());
    var arguments = Stream.concat(inherited.stream(), words.stream()).toArray(String[]::new);
    var exit = SharedCommands.line(root, List.of(arguments)).execute(arguments);
    exit = session.out().finish(exit, session.err());
    over |= exit == ExitCode.OUTPUT_CLOSED.number();
    return exit;
  }
}

package io.concordkv.cli.shell;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.envfile.ClientDefaults;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ResultOutput;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.UserInterruptException;
import org.jline.reader.impl.DefaultParser;
import org.jline.terminal.Size;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;

/// The interactive prompt. Ctrl-C cancels the running command, or clears the line at the prompt.
/// Ctrl-D ends the shell.
final class InteractivePrompt {
  private static final String TEXT = "concord> ";

  private final CommandSession session;
  private final GlobalOptions options;

  InteractivePrompt(CommandSession session, GlobalOptions options) {
    this.session = session;
    this.options = options;
  }

  int run() throws IOException {
    // The query for grapheme clusters would discard input that precedes the prompt.
    try (var terminal =
        TerminalBuilder.builder()
            .system(true)
            .dumb(true)
            .encoding(StandardCharsets.UTF_8)
            .graphemeCluster(false)
            .build()) {
      if (terminal.getType().startsWith(Terminal.TYPE_DUMB)) {
        session
            .err()
            .println("note: this terminal cannot move the cursor: no completion, no editing");
      }
      talk(terminal);
    }
    return ExitCode.OK.number();
  }

  void talk(Terminal terminal) {
    if (terminal.getColumns() <= 0) {
      // Serial lines and some containers report no size; the line would be invisible.
      terminal.setSize(Size.of(80, 24));
    }
    var keys = new KeySource(session, options);
    // Quotes preserve spaces; a backslash is an ordinary character, as in Words.
    var parser = new DefaultParser().escapeChars(null);
    var reader =
        LineReaderBuilder.builder()
            .terminal(terminal)
            .appName("concord")
            .completer(new TabCompletion(keys))
            .parser(parser)
            .history(new PasswordFreeHistory())
            .option(LineReader.Option.HISTORY_IGNORE_SPACE, true)
            .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
            .build();
    keepHistory(reader);
    var typed = new TypedLines(reader);
    var out = ResultOutput.ofProcess(terminal.output());
    var err = new PrintStream(terminal.output(), true, StandardCharsets.UTF_8);
    var lines = new LineInput(typed::input);
    var commands = session.inShell(lines, out, err, typed::password);
    var endpoints = options.client(commands).endpoints();
    var interpreter = new LineInterpreter(commands, options);
    out.line("Connected to " + endpoints + ". help lists the commands, exit leaves.").flush();
    while (!interpreter.over()) {
      String line;
      try {
        line = typed.next(TEXT);
      } catch (UserInterruptException e) {
        continue;
      } catch (EndOfFileException e) {
        return;
      }
      if (!runInterruptibly(terminal, interpreter, line)) {
        typed.drop();
      }
    }
  }

  private void keepHistory(LineReader reader) {
    var environment = session.environment();
    var file = ClientDefaults.ofProgram().history(environment, HistoryFile.place(environment));
    if (file.isPresent() && HistoryFile.prepare(file.get())) {
      reader.setVariable(LineReader.HISTORY_FILE, file.get());
    } else {
      var reason = file.map(place -> "cannot write " + place).orElse("HOME is not set");
      session.err().println("note: the history ends with this session: " + reason);
    }
  }

  /// Runs a line. Ctrl-C interrupts this thread in the meantime; then the method returns false.
  private static boolean runInterruptibly(
      Terminal terminal, LineInterpreter interpreter, String line) {
    var thread = Thread.currentThread();
    var interrupted = new AtomicBoolean();
    var before =
        terminal.handle(
            Terminal.Signal.INT,
            _ -> {
              interrupted.set(true);
              thread.interrupt();
            });
    try {
      return interpreter.run(line) != ExitCode.INTERRUPTED.number() && !interrupted.get();
    } finally {
      terminal.handle(Terminal.Signal.INT, before);
      var _ = Thread.interrupted();
    }
  }
}

package io.concordkv.cli;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.print.ResultOutput;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/// Runs a command in this process. That takes milliseconds, and the start of a process a second. It
/// does not know the commands that `Concord.main` runs itself, such as `server` and `recover`.
public final class LocalCommand {
  private LocalCommand() {}

  public static Ran run(String... words) {
    return run(Map.of(), "", List.of(words));
  }

  public static Ran run(Map<String, String> environment, String input, List<String> words) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    try (var session =
        new CommandSession(
            new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
            new ResultOutput(out),
            new PrintStream(err, true, StandardCharsets.UTF_8),
            environment)) {
      int exit = Concord.execute(session, words.toArray(String[]::new));
      return new Ran(
          exit, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }
  }
}

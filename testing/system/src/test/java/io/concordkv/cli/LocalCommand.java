package io.concordkv.cli;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.programs.Ran;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;

/// Runs a command in this process. That takes milliseconds, and the start of a process a second.
/// Commands that `Concord.main` runs itself, such as `recover`, need [#printing].
public final class LocalCommand {
  private LocalCommand() {}

  /// Runs a command with a default time limit that suits a busy machine.
  public static Ran run(String... words) {
    return run(Map.of("CONCORD_COMMAND_TIMEOUT", "30s"), "", List.of(words));
  }

  /// Runs a command that prints to the streams of the process. Its errors may also have log lines
  /// of servers in this process.
  public static Ran printing(ToIntFunction<List<String>> command, String... words) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var usualOut = System.out;
    var usualErr = System.err;
    System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
    System.setErr(new PrintStream(err, true, StandardCharsets.UTF_8));
    try {
      int exit = command.applyAsInt(List.of(words));
      return new Ran(
          exit, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    } finally {
      System.setOut(usualOut);
      System.setErr(usualErr);
    }
  }

  /// Returns the help of a command.
  public static String help(String command) {
    return printing(words -> run(Map.of(), "", words).exit(), (command + " --help").split(" "))
        .succeeded();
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
      int exit = execute(session, words);
      return new Ran(
          exit, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }
  }

  /// Runs a command with the streams of the caller, and returns its exit code.
  public static int execute(CommandSession session, List<String> words) {
    return Concord.execute(session, words.toArray(String[]::new));
  }
}

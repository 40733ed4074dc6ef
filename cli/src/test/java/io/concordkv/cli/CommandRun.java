package io.concordkv.cli;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.print.ResultOutput;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;

/// The exit code and the output of a command that ran in this process, without a server.
public record CommandRun(int exit, String out, String err) {
  public static CommandRun run(String... words) {
    return run(Map.of(), "", List.of(words));
  }

  /// Runs a command that prints to the streams of the process.
  public static CommandRun printing(ToIntFunction<List<String>> command, String... words) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var usualOut = System.out;
    var usualErr = System.err;
    System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
    System.setErr(new PrintStream(err, true, StandardCharsets.UTF_8));
    try {
      int exit = command.applyAsInt(List.of(words));
      return new CommandRun(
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

  public static CommandRun run(Map<String, String> environment, String input, List<String> words) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    try (var session =
        new CommandSession(
            new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
            new ResultOutput(out),
            new PrintStream(err, true, StandardCharsets.UTF_8),
            environment)) {
      int exit = Concord.execute(session, words.toArray(String[]::new));
      return new CommandRun(
          exit, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }
  }

  /// Returns the standard output of a command that must succeed.
  public String succeeded() {
    if (exit != 0) {
      throw new AssertionError("exit " + exit + "\n" + out + err);
    }
    return out;
  }
}

package io.concordkv.cli.command;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.print.ShownText;
import java.io.File;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// A program that a command starts. Its input is empty, so it does not consume that of a script.
public final class ChildProgram {
  private static final File NOTHING = new File("/dev/null");

  private ChildProgram() {}

  /// Runs a program to its end and returns its exit code.
  ///
  /// @param variables added to its environment
  /// @param started receives the running program
  /// @throws CommandFailure if it cannot be started
  public static int run(
      CommandSession session,
      List<String> words,
      Map<String, String> variables,
      Consumer<Process> started)
      throws InterruptedException {
    session.out().flush();
    boolean shared = session.out().isOfProcess();
    var builder = new ProcessBuilder(words).redirectInput(NOTHING);
    builder.environment().putAll(variables);
    if (shared) {
      builder.redirectOutput(ProcessBuilder.Redirect.INHERIT);
      builder.redirectError(ProcessBuilder.Redirect.INHERIT);
    } else {
      builder.redirectErrorStream(true);
    }
    Process program;
    try {
      program = builder.start();
    } catch (IOException e) {
      throw new CommandFailure(
          ExitCode.ERROR, "cannot run " + ShownText.of(words.getFirst()) + ": " + reason(e));
    }
    started.accept(program);
    if (!shared) {
      copy(program, session.out());
    }
    return program.waitFor();
  }

  /// Returns the reason of the system in a text such as `error=2, No such file or directory`.
  private static String reason(IOException failure) {
    var text = String.valueOf(failure.getMessage());
    return text.substring(text.lastIndexOf(", ") + 1).strip();
  }

  private static void copy(Process program, ResultOutput out) {
    var buffer = new byte[8192];
    try (var from = program.getInputStream()) {
      for (int count = from.read(buffer); count >= 0; count = from.read(buffer)) {
        out.bytes(Arrays.copyOf(buffer, count)).flush();
      }
    } catch (IOException e) {
      throw new CommandFailure(
          ExitCode.IO, "cannot read the output of a program: " + e.getMessage());
    }
  }
}

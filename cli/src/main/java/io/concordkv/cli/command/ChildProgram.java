package io.concordkv.cli.command;

import io.concordkv.cli.job.JobProgram;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// @deprecated use [JobProgram]
@Deprecated
public final class ChildProgram {
  private ChildProgram() {}

  /// Runs a program to its end and returns its exit code.
  public static int run(
      CommandSession session,
      List<String> words,
      Map<String, String> variables,
      Consumer<Process> started)
      throws InterruptedException {
    return JobProgram.start(session.out(), words, variables, started).await();
  }
}

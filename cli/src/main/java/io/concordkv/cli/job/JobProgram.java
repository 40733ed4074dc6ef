package io.concordkv.cli.job;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.member.print.ShownText;
import io.concordkv.member.text.ByteText;
import java.io.File;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A program that a command has started with the caller's environment. Its input is empty, so it
/// does not consume that of a script.
public final class JobProgram {
  private static final File NOTHING = new File("/dev/null");
  private static final Executor OWN_THREAD =
      task -> Thread.ofPlatform().daemon().name("child program").start(task);

  private final ProcessHandle process;
  private final CompletableFuture<Integer> exit;
  private final CompletableFuture<Void> output;

  private JobProgram(
      ProcessHandle process, CompletableFuture<Integer> exit, CompletableFuture<Void> output) {
    this.process = process;
    this.exit = exit;
    this.output = output;
  }

  /// @param variables added to its environment
  /// @throws CommandFailure if it cannot be started
  public static JobProgram start(
      ResultOutput out, List<String> words, Map<String, String> variables) {
    return start(out, words, variables, null);
  }

  /// @param started receives the program as a [Process], or is null if the caller needs none
  public static JobProgram start(
      ResultOutput out,
      List<String> words,
      Map<String, String> variables,
      @Nullable Consumer<Process> started) {
    out.flush();
    var environment = CallerState.environment();
    environment.putAll(variables);
    try {
      if (started != null || !out.isOfProcess() || !CallerState.isLinuxCommand()) {
        return startPortably(out, words, environment, started == null ? _ -> {} : started);
      }
      var process = LinuxSpawn.start(words, environment);
      return new JobProgram(
          process,
          CompletableFuture.supplyAsync(() -> LinuxSpawn.await(process), OWN_THREAD),
          CompletableFuture.allOf());
    } catch (IOException e) {
      throw new CommandFailure(
          ExitCode.ERROR, "cannot run " + ShownText.of(words.getFirst()) + ": " + reason(e));
    }
  }

  private static JobProgram startPortably(
      ResultOutput out,
      List<String> words,
      Map<String, String> environment,
      Consumer<Process> started)
      throws IOException {
    var builder = new ProcessBuilder(words).redirectInput(NOTHING);
    var own = builder.environment();
    own.keySet().retainAll(environment.keySet());
    // A variable keeps its exact bytes only if it is not put again.
    environment.forEach((name, value) -> {
      if (!ByteText.encode(value).toStringUtf8().equals(own.get(name))) {
        own.put(name, value);
      }
    });
    if (out.isOfProcess()) {
      builder.redirectOutput(ProcessBuilder.Redirect.INHERIT);
      builder.redirectError(ProcessBuilder.Redirect.INHERIT);
    } else {
      builder.redirectErrorStream(true);
    }
    var program =
        CallerState.isLinuxCommand()
            ? JobFileLimit.during(JobFileLimit.ownDescriptorBound(), builder::start)
            : builder.start();
    started.accept(program);
    return new JobProgram(
        program.toHandle(),
        program.onExit().thenApply(Process::exitValue),
        CompletableFuture.runAsync(() -> copy(program, out), OWN_THREAD));
  }

  ProcessHandle process() {
    return process;
  }

  /// Completes with the exit code, or with 128 plus the signal that killed the program.
  public CompletableFuture<Integer> exit() {
    return exit;
  }

  /// Waits for the end of the program and of its output, and returns its exit code.
  public int await() throws InterruptedException {
    try {
      output.get();
      return exit.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    }
  }

  /// Returns the reason of the system in a text such as `error=2, No such file or directory`.
  private static String reason(IOException failure) {
    return String.valueOf(failure.getMessage()).replaceFirst("(?s).*, ", "").strip();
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

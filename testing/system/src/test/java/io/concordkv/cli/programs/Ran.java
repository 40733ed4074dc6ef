package io.concordkv.cli.programs;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/// The result of a finished program: exit code and output.
public record Ran(int exit, String out, String err) {
  private static final long LIMIT_SECONDS = 180;

  /// The common pool may have a single thread, and a program stops while one of its pipes is full.
  private static final Executor OWN_THREAD = task -> Thread.ofPlatform().daemon().start(task);

  public static Ran program(Map<String, String> environment, String input, List<String> command) {
    return program(environment, input, command, LIMIT_SECONDS);
  }

  public static Ran program(
      Map<String, String> environment, String input, List<String> command, long limitSeconds) {
    try {
      var builder = new ProcessBuilder(command);
      builder.environment().putAll(environment);
      var process = builder.start();
      var out = CompletableFuture.supplyAsync(() -> all(process.getInputStream()), OWN_THREAD);
      var err = CompletableFuture.supplyAsync(() -> all(process.getErrorStream()), OWN_THREAD);
      try (var in = process.getOutputStream()) {
        in.write(input.getBytes(StandardCharsets.UTF_8));
      } catch (IOException e) {
        // The program may end without reading its input.
      }
      if (!process.waitFor(limitSeconds, TimeUnit.SECONDS)) {
        // Unlike Process.destroyForcibly, this leaves the output readable.
        var children = process.descendants().toList();
        process.toHandle().destroyForcibly();
        children.forEach(ProcessHandle::destroyForcibly);
        throw new AssertionError(command + " does not end: " + out.join() + err.join());
      }
      return new Ran(process.exitValue(), out.join(), err.join());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static String all(InputStream stream) {
    try {
      return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Returns the standard output of a program that must succeed.
  public String succeeded() {
    if (exit != 0) {
      throw new AssertionError("exit " + exit + "\n" + out + err);
    }
    return out;
  }
}

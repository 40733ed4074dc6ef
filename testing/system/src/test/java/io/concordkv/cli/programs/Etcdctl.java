package io.concordkv.cli.programs;

import io.concordkv.testkit.ChildProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Runs the real etcdctl if this machine has it.
public final class Etcdctl {
  private Etcdctl() {}

  private static String path() {
    return InstalledProgram.assume("etcdctl", "etcd-client");
  }

  public static void assumePresent() {
    var _ = path();
  }

  public static Ran run(String endpoints, String input, List<String> arguments) {
    return Ran.program(Map.of("ETCDCTL_API", "3"), input, command(endpoints, arguments));
  }

  private static List<String> command(String endpoints, List<String> arguments) {
    var command = new ArrayList<String>();
    command.add(path());
    command.add("--endpoints=" + endpoints);
    // For a busy machine. Flags of the caller come later, and so take precedence.
    command.addAll(List.of("--dial-timeout=30s", "--command-timeout=30s"));
    command.addAll(arguments);
    return command;
  }

  /// Runs a command that does not end by itself until it has printed `last`, and returns its
  /// output.
  public static String until(String endpoints, String last, String... arguments) {
    try {
      var out = Files.createTempFile("etcdctl", ".out");
      var builder = new ProcessBuilder(command(endpoints, List.of(arguments)));
      builder.environment().put("ETCDCTL_API", "3");
      try (var process = new ChildProcess(builder, out)) {
        process.awaitOutput(last, Duration.ofSeconds(30));
        return Files.readString(out);
      } finally {
        Files.delete(out);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

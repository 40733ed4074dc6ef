package io.concordkv.storage;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Runs a program that prints each number once it is durable, and kills it while it writes.
public final class KilledWriter {
  private KilledWriter() {}

  /// Kills the program after it has printed this many numbers.
  ///
  /// @return the highest number that it printed, or `before` if there is none
  public static long run(Class<?> program, long before, int numbers, String... arguments)
      throws IOException {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), program.getName()));
    command.addAll(List.of(arguments));
    var process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    long last = before;
    try (var output =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      for (int i = 0; i < numbers; i++) {
        last = Long.parseLong(output.readLine());
      }
      // Killed through its handle: Process.destroyForcibly would also close its output.
      process.toHandle().destroyForcibly();
      for (var line = output.readLine(); line != null; line = output.readLine()) {
        last = line.isEmpty() ? last : Math.max(last, Long.parseLong(line));
      }
    } finally {
      process.destroyForcibly();
      process.onExit().join();
    }
    return last;
  }
}

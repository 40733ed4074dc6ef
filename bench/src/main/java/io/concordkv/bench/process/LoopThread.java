package io.concordkv.bench.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// The thread that runs the loop of a ConcordKV node.
///
/// @param directory its directory in `/proc/PID/task`
/// @param shared whether it also serves the client connections, as it does with few cores
public record LoopThread(Path directory, boolean shared) {
  /// Returns the thread with the name of the node, or else the thread of the connections. An etcd
  /// has neither.
  ///
  /// @param process the directory `/proc/PID`
  public static Optional<LoopThread> find(Path process, String node) {
    try (var threads = Files.list(process.resolve("task"))) {
      Optional<LoopThread> shared = Optional.empty();
      for (var thread : threads.toList()) {
        var name = name(thread);
        if (name.equals(node)) {
          return Optional.of(new LoopThread(thread, false));
        } else if (name.startsWith("concord-io")) {
          shared = Optional.of(new LoopThread(thread, true));
        }
      }
      return shared;
    } catch (IOException gone) {
      throw new UncheckedIOException(process + " is gone", gone);
    }
  }

  private static String name(Path thread) {
    try {
      return Files.readString(thread.resolve("comm"), StandardCharsets.ISO_8859_1).strip();
    } catch (IOException ended) {
      return "";
    }
  }

  /// Returns its CPU time, in user and kernel mode; NaN if the kernel keeps no such statistics.
  public double micros() {
    try {
      return Long.parseLong(Files.readString(directory.resolve("schedstat")).split(" ", -1)[0])
          / 1e3;
    } catch (IOException unknown) {
      return Double.NaN;
    }
  }
}

package io.concordkv.base.real;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The limit of open files of this process. The JVM has raised it to the hard limit at its start.
final class RealFileLimit {
  private static final String NAME = "Max open files";

  /// Only Linux tells the limit in a file. On macOS, the JVM raises it to this number.
  private static final long ELSEWHERE = 10_240;

  static final long FILES = read();

  private RealFileLimit() {}

  private static long read() {
    try {
      for (var line : Files.readAllLines(Path.of("/proc/self/limits"))) {
        if (line.startsWith(NAME)) {
          var limits = line.substring(NAME.length()).strip();
          return Long.parseLong(limits.substring(0, limits.indexOf(' ')));
        }
      }
      return ELSEWHERE;
    } catch (IOException | NumberFormatException e) {
      return ELSEWHERE;
    }
  }
}

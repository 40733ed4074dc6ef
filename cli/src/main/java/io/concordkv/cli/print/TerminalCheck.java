package io.concordkv.cli.print;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Detects whether a terminal shows the output.
public final class TerminalCheck {
  private TerminalCheck() {}

  @SuppressWarnings("SystemConsoleNull") // it is, unless the launcher asks for one
  public static boolean isThere() {
    var console = System.console();
    return console != null && console.isTerminal();
  }

  /// Whether standard output is a terminal, even if standard input is not.
  static boolean showsOutput() {
    try {
      return Files.readSymbolicLink(Path.of("/proc/self/fd/1"))
          .toString()
          .matches("/dev/(pts/|tty|console).*");
    } catch (IOException | UnsupportedOperationException notLinux) {
      return isThere();
    }
  }
}

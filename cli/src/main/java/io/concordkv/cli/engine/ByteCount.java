package io.concordkv.cli.engine;

import io.concordkv.cli.print.TerminalCheck;
import java.io.PrintStream;
import java.util.Locale;

/// Shows the number of bytes read. On a terminal, it updates its line.
final class ByteCount {
  private static final long EVERY_BYTES = 16 << 20;

  private final PrintStream err;
  private final boolean terminal = TerminalCheck.isThere();
  private long shown;

  ByteCount(PrintStream err) {
    this.err = err;
  }

  void show(long bytes) {
    if (terminal && bytes - shown >= EVERY_BYTES) {
      shown = bytes;
      err.printf(Locale.ROOT, "\r%,d MiB read", bytes >> 20);
    }
  }

  void end() {
    if (shown > 0) {
      err.println();
    }
  }
}

package io.concordkv.cli.backup;

import io.concordkv.cli.print.TerminalCheck;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;

/// The progress of a long command: one changing line on a terminal, elsewhere a line every 5
/// seconds.
final class ProgressLine implements AutoCloseable {
  private final PrintStream err;
  private final boolean terminal = TerminalCheck.isThere();
  private final long startNanos = System.nanoTime();
  private long shownNanos = startNanos;

  ProgressLine(PrintStream err) {
    this.err = err;
  }

  void show(String text) {
    long now = System.nanoTime();
    if (now - shownNanos >= Duration.ofMillis(terminal ? 200 : 5000).toNanos()) {
      shownNanos = now;
      err.printf(terminal ? "\r%s, %s\u001b[K" : "%s, %s%n", text, elapsed());
    }
  }

  void show(String text, int done, int all) {
    show(text + ": " + 100L * done / Math.max(1, all) + " %");
  }

  String elapsed() {
    return String.format(Locale.ROOT, "%.1f s", (System.nanoTime() - startNanos) / 1e9);
  }

  @Override
  public void close() {
    if (terminal && shownNanos != startNanos) {
      err.print("\r\u001b[K");
    }
  }
}

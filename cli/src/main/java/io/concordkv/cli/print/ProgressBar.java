package io.concordkv.cli.print;

import java.io.PrintStream;
import java.util.Locale;

/// Shows the progress of a long operation. It updates its line on a terminal, and prints nothing
/// elsewhere.
public final class ProgressBar {
  private static final int WIDTH = 40;

  private final PrintStream err;
  private final String unit;
  private final boolean terminal;
  private int drawn = -1;

  /// @param unit plural name of the counted items
  public ProgressBar(PrintStream err, String unit) {
    this.err = err;
    this.unit = unit;
    terminal = TerminalCheck.isThere();
  }

  public void show(long done, long all) {
    long percent = all == 0 ? 100 : 100 * done / all;
    if (!terminal || percent == drawn) {
      return;
    }
    drawn = (int) percent;
    int full = drawn * WIDTH / 100;
    err.printf(
        Locale.ROOT,
        "\r[%s%s] %3d %% %,d %s",
        "=".repeat(full),
        " ".repeat(WIDTH - full),
        percent,
        done,
        unit);
  }

  public void end() {
    if (drawn >= 0) {
      err.println();
    }
  }
}

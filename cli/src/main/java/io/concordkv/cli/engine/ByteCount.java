package io.concordkv.cli.engine;

import io.concordkv.base.env.FileException;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.TerminalCheck;
import java.io.PrintStream;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.LongConsumer;

/// Shows the number of bytes read. On a terminal, it updates its line.
final class ByteCount {
  private static final long EVERY_BYTES = 16 << 20;

  private final PrintStream err;
  private final boolean terminal = TerminalCheck.isThere();
  private long shown;

  private ByteCount(PrintStream err) {
    this.err = err;
  }

  /// Runs `work`, which reports the bytes so far. A failure of a file ends the command.
  static <T> T during(PrintStream err, Function<LongConsumer, T> work) {
    var count = new ByteCount(err);
    try {
      return work.apply(count::show);
    } catch (FileException failed) {
      throw new CommandFailure(ExitCode.IO, String.valueOf(failed.getMessage()));
    } finally {
      if (count.shown > 0) {
        err.println();
      }
    }
  }

  private void show(long bytes) {
    if (terminal && bytes - shown >= EVERY_BYTES) {
      shown = bytes;
      err.printf(Locale.ROOT, "\r%,d MiB read", bytes >> 20);
    }
  }
}

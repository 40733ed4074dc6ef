package io.concordkv.cli.source;

import java.io.PrintStream;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/// Prints one line per event, with the time of day.
public final class MigrationLog {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT);

  private final PrintStream err;

  public MigrationLog(PrintStream err) {
    this.err = err;
  }

  public void line(String text) {
    err.println(TIME.format(LocalTime.now(ZoneId.systemDefault())) + " " + text);
  }
}

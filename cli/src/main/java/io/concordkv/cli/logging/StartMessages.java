package io.concordkv.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.time.Instant;

/// Messages about the start of a server. They go to standard error at every log level, since the
/// log may not be open yet.
///
/// @param json whether they have the format of JSON log lines
public record StartMessages(boolean json) {
  /// A blocked standard error must not stop the start. The few messages never fill the buffer.
  private static final LogOutput STANDARD_ERROR =
      LogOutput.open(LogOutput.console(() -> System.err), _ -> new byte[0]);

  public void warning(String text) {
    print(Level.WARN, "warning: ", text);
  }

  public void error(String text) {
    print(Level.ERROR, "Error: ", text);
  }

  private void print(Level level, String prefix, String text) {
    var event = new LoggingEvent();
    event.setLevel(level);
    event.setInstant(Instant.now());
    event.setLoggerName("ServerCommand");
    event.setMessage(text);
    var line = (json ? JsonLines.line(event) : prefix + text) + System.lineSeparator();
    STANDARD_ERROR.write(line.getBytes(System.err.charset()));
    STANDARD_ERROR.flush();
  }
}

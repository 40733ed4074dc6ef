package io.concordkv.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.time.Instant;

/// Messages about the start of a server. They go to standard error at every log level, since the
/// log may not be open yet.
///
/// @param json whether they have the format of JSON log lines
public record StartMessages(boolean json) {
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
    System.err.println(json ? JsonLines.line(event) : prefix + text);
    System.err.flush();
  }
}

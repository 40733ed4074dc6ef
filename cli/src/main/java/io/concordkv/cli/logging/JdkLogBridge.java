package io.concordkv.cli.logging;

import java.util.Objects;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.slf4j.LoggerFactory;

/// Passes the records of `java.util.logging`, which gRPC uses, to the log of the server.
final class JdkLogBridge extends Handler {
  private JdkLogBridge() {}

  /// Replaces the handler of the JDK, which writes plain lines to standard error.
  static void install() {
    var root = Logger.getLogger("");
    for (var handler : root.getHandlers()) {
      root.removeHandler(handler);
    }
    root.addHandler(new JdkLogBridge());
  }

  @Override
  public void publish(LogRecord record) {
    var log = LoggerFactory.getLogger(Objects.requireNonNullElse(record.getLoggerName(), "jdk"));
    var message = new SimpleFormatter().formatMessage(record);
    int level = record.getLevel().intValue();
    if (level >= Level.SEVERE.intValue()) {
      log.error(message, record.getThrown());
    } else if (level >= Level.WARNING.intValue()) {
      log.warn(message, record.getThrown());
    } else {
      log.info(message, record.getThrown());
    }
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}
}

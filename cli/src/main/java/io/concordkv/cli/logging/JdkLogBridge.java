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
    if (isCancellation(record) || isAboutVectors(record)) {
      log.debug(message, record.getThrown());
    } else if (level >= Level.SEVERE.intValue()) {
      log.error(message, record.getThrown());
    } else if (level >= Level.WARNING.intValue()) {
      log.warn(message, record.getThrown());
    } else {
      log.info(message, record.getThrown());
    }
  }

  /// Lucene recommends a module of the JDK for vectors, which no index has.
  private static boolean isAboutVectors(LogRecord record) {
    return String.valueOf(record.getLoggerName())
        .startsWith("org.apache.lucene.internal.vectorization");
  }

  /// gRPC warns with a stack trace of each unsent answer of a cancelled call. Any client could fill
  /// the log with them.
  static boolean isCancellation(LogRecord record) {
    var thrown = record.getThrown();
    return thrown != null
        && "Stream closed before write could take place".equals(thrown.getMessage());
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}
}

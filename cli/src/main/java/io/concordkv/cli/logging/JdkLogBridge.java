package io.concordkv.cli.logging;

import java.util.Objects;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.slf4j.bridge.SLF4JBridgeHandler;

/// Passes the records of `java.util.logging`, which gRPC uses, to the server's log through
/// jul-to-slf4j. It lowers harmless warnings to the debug level.
final class JdkLogBridge {
  private JdkLogBridge() {}

  /// Replaces the handler of the JDK, which writes plain lines to standard error.
  static void install() {
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    Logger.getLogger("").addHandler(handler());
  }

  static Handler handler() {
    // This handler ignores a `java.util.logging.Filter`.
    return new SLF4JBridgeHandler() {
      @Override
      public void publish(LogRecord record) {
        record.setLoggerName(Objects.requireNonNullElse(record.getLoggerName(), "jdk"));
        if (isCancellation(record) || isAboutVectors(record)) {
          record.setLevel(Level.FINE);
        } else if (record.getLevel().intValue() < Level.INFO.intValue()) {
          // Such a record arrives only if the user has enabled it in the JDK's configuration.
          record.setLevel(Level.INFO);
        }
        super.publish(record);
      }
    };
  }

  /// Lucene recommends a module of the JDK for vectors, which no index has.
  private static boolean isAboutVectors(LogRecord record) {
    return String.valueOf(record.getLoggerName())
        .startsWith("org.apache.lucene.internal.vectorization");
  }

  /// gRPC warns with a stack trace of each unsent response of a cancelled call. Any client could
  /// fill the log with them.
  static boolean isCancellation(LogRecord record) {
    var thrown = record.getThrown();
    return thrown != null
        && "Stream closed before write could take place".equals(thrown.getMessage());
  }
}

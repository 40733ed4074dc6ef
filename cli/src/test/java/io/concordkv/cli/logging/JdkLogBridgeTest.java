package io.concordkv.cli.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

final class JdkLogBridgeTest {
  private static LogRecord warning(String cause) {
    var record = new LogRecord(Level.WARNING, "Stream Error");
    record.setThrown(new IOException(cause));
    return record;
  }

  private static String logged(String name, LogRecord record) {
    var logger = (Logger) LoggerFactory.getLogger(name);
    var events = new ListAppender<ILoggingEvent>();
    events.start();
    logger.addAppender(events);
    logger.setLevel(ch.qos.logback.classic.Level.DEBUG);
    try {
      record.setLoggerName(name);
      JdkLogBridge.handler().publish(record);
      return events.list.getFirst().toString();
    } finally {
      logger.setLevel(null);
      logger.detachAppender(events);
    }
  }

  @Test
  void only_harmless_warnings_are_logged_at_the_debug_level() {
    assertThat(logged("bridged", warning("other"))).isEqualTo("[WARN] Stream Error");
    assertThat(logged("bridged", warning("Stream closed before write could take place")))
        .startsWith("[DEBUG]");
    assertThat(logged("org.apache.lucene.internal.vectorization.Any", warning("other")))
        .startsWith("[DEBUG]");
    var fine = new LogRecord(Level.FINE, "frame {0}");
    fine.setParameters(new Object[] {7});
    assertThat(logged("bridged", fine)).isEqualTo("[INFO] frame 7");
  }

  @Test
  void a_cancelled_call_is_no_warning_but_other_errors_of_streams_are() {
    assertThat(JdkLogBridge.isCancellation(warning("Stream closed before write could take place")))
        .isTrue();
    assertThat(JdkLogBridge.isCancellation(warning("Flow control window exceeded"))).isFalse();
    assertThat(JdkLogBridge.isCancellation(new LogRecord(Level.WARNING, "Stream Error"))).isFalse();
  }
}

package io.concordkv.cli.logging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;

final class JdkLogBridgeTest {
  private static LogRecord warning(String cause) {
    var record = new LogRecord(Level.WARNING, "Stream Error");
    record.setThrown(new IOException(cause));
    return record;
  }

  @Test
  void a_cancelled_call_is_no_warning_but_other_errors_of_streams_are() {
    assertThat(JdkLogBridge.isCancellation(warning("Stream closed before write could take place")))
        .isTrue();
    assertThat(JdkLogBridge.isCancellation(warning("Flow control window exceeded"))).isFalse();
    assertThat(JdkLogBridge.isCancellation(new LogRecord(Level.WARNING, "Stream Error"))).isFalse();
  }
}

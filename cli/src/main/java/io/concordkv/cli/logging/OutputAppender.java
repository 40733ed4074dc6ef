package io.concordkv.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.encoder.Encoder;

/// Encodes log events on the calling thread, and passes them to a [LogOutput].
final class OutputAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  private final Encoder<ILoggingEvent> encoder;
  private final LogOutput output;

  OutputAppender(LoggerContext loggers, Encoder<ILoggingEvent> encoder, LogOutput.Target target) {
    this.encoder = encoder;
    output = LogOutput.open(target, count -> encoder.encode(dropNotice(loggers, count)));
    setContext(loggers);
    start();
  }

  private static ILoggingEvent dropNotice(LoggerContext loggers, long count) {
    var text = "dropped log lines while this output was blocked or failed count=" + count;
    return new LoggingEvent("", loggers.getLogger(LogOutput.class), Level.WARN, text, null, null);
  }

  @Override
  protected void append(ILoggingEvent event) {
    output.write(encoder.encode(event));
  }

  void flush() {
    output.flush();
  }

  @Override
  public void stop() {
    super.stop();
    output.close();
  }
}

package io.concordkv.cli.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Context;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy;
import ch.qos.logback.core.util.FileSize;
import io.concordkv.cli.options.LogRotation;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/// A log file to which lines are appended.
final class LogFile {
  private LogFile() {}

  /// @param rotation null: the file grows
  /// @throws UncheckedIOException if the file cannot be opened
  static FileAppender<ILoggingEvent> open(
      Context context,
      String path,
      @Nullable LogRotation rotation,
      Encoder<ILoggingEvent> encoder) {
    var appender =
        rotation == null ? new FileAppender<ILoggingEvent>() : rotating(context, path, rotation);
    appender.setContext(context);
    appender.setFile(path);
    appender.setAppend(true);
    appender.setEncoder(encoder);
    appender.start();
    if (!appender.isStarted()) {
      var why = "cannot write the log file " + path + " of --log-outputs";
      throw new UncheckedIOException(why, new IOException(why));
    }
    return appender;
  }

  /// Replaced files get the date and a number in their names.
  private static FileAppender<ILoggingEvent> rotating(
      Context context, String path, LogRotation rotation) {
    var appender = new RollingFileAppender<ILoggingEvent>();
    var policy = new SizeAndTimeBasedRollingPolicy<ILoggingEvent>();
    policy.setContext(context);
    policy.setParent(appender);
    policy.setFileNamePattern(
        path
            + ".%d{yyyy-MM-dd"
            + (rotation.localTime() ? "" : ", UTC")
            + "}.%i"
            + (rotation.compress() ? ".gz" : ""));
    policy.setMaxFileSize(megabytes(rotation.megabytes()));
    policy.setMaxHistory(rotation.days());
    if (rotation.backups() > 0) {
      policy.setTotalSizeCap(megabytes((long) rotation.megabytes() * rotation.backups()));
    }
    policy.setCleanHistoryOnStart(true);
    appender.setFile(path);
    appender.setRollingPolicy(policy);
    policy.start();
    return appender;
  }

  private static FileSize megabytes(long number) {
    return new FileSize(number << 20);
  }
}

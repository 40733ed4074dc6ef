package io.concordkv.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.spi.ContextAwareBase;
import io.concordkv.member.options.LogOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/// Logs one line per event, at first to standard error from level INFO. The configuration is in
/// code, because the default of the logging library would log every frame of every connection.
public final class LogConfigurator extends ContextAwareBase implements Configurator {
  @Override
  public ExecutionStatus configure(LoggerContext context) {
    if (System.getProperty("concord.launcher") == null
        && Stream.of("/logback-test.xml", "/logback.xml")
            .anyMatch(file -> LogConfigurator.class.getResource(file) != null)) {
      // Another program has this module on its class path, as for a server in its tests.
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.INFO);
    root.addAppender(standardError(context));
    context.getLogger("io.netty").setLevel(Level.WARN);
    // gRPC sets a TCP option on each connection, and Unix sockets have none: a warning for each.
    context.getLogger("io.netty.bootstrap.ServerBootstrap").setLevel(Level.ERROR);
    context.getLogger("io.grpc").setLevel(Level.WARN);
    // The producer of a sink would log all its settings after each failure.
    context.getLogger("org.apache.kafka").setLevel(Level.WARN);
    // It would log the text of schemas from tenants, who get these errors themselves.
    context.getLogger("com.networknt").setLevel(Level.OFF);
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  /// Applies `options` to all further log lines. From then on, a blocked output blocks no caller.
  public static void use(LogOptions options) {
    if (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext context)) {
      return;
    }
    var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.valueOf(options.level().name()));
    outputs(root).forEach(OutputAppender::stop);
    // Stopping the first appender would flush standard error, which may be blocked.
    root.iteratorForAppenders().forEachRemaining(root::detachAppender);
    JdkLogBridge.install();
    Consumer<LogOutput.Target> add =
        target ->
            root.addAppender(new OutputAppender(context, encoder(context, options.json()), target));
    if (options.standardError()) {
      add.accept(LogOutput.console(() -> System.err));
    }
    if (options.standardOutput()) {
      add.accept(LogOutput.console(() -> System.out));
    }
    options.files().forEach(file -> add.accept(LogFile.open(file, options.rotation())));
  }

  /// Waits until the outputs of [#use] have all lines, for at most 2 s each. Call it before the
  /// process ends.
  public static void flush() {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      outputs(context.getLogger(Logger.ROOT_LOGGER_NAME)).forEach(OutputAppender::flush);
    }
  }

  private static List<OutputAppender> outputs(Logger root) {
    var outputs = new ArrayList<OutputAppender>();
    root.iteratorForAppenders()
        .forEachRemaining(appender -> {
          if (appender instanceof OutputAppender output) {
            outputs.add(output);
          }
        });
    return outputs;
  }

  private static Encoder<ILoggingEvent> encoder(LoggerContext context, boolean json) {
    return json ? started(context, new JsonLines()) : text(context);
  }

  private static Encoder<ILoggingEvent> text(LoggerContext context) {
    var encoder = new PatternLayoutEncoder();
    encoder.setPattern("%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} level=%level at=%logger{0} %msg%n");
    return started(context, encoder);
  }

  private static Encoder<ILoggingEvent> started(
      LoggerContext context, Encoder<ILoggingEvent> encoder) {
    encoder.setContext(context);
    encoder.start();
    return encoder;
  }

  private static ConsoleAppender<ILoggingEvent> standardError(LoggerContext context) {
    var appender = new ConsoleAppender<ILoggingEvent>();
    appender.setContext(context);
    appender.setTarget("System.err");
    appender.setEncoder(text(context));
    appender.start();
    return appender;
  }
}

package io.concordkv.cli.programs;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.member.process.RunningServer;
import io.concordkv.transport.peer.PeerTransport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.LoggerFactory;

/// A server in the process of the test. It shares the loaded and compiled code, for which a new
/// process needs seconds.
public final class InProcessServer implements StartedServer {
  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final Queue<String> lines = new ConcurrentLinkedQueue<>();
  private final Queue<Object> ends = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<Boolean> ready = new CompletableFuture<>();
  private final RunningServer server;

  private final AppenderBase<ILoggingEvent> log = appender(lines);

  /// @param flags those of `concord server`, without the ones for the log and for encryption
  public InProcessServer(List<String> flags) {
    server = RunningServer.start(options(flags), ends::add, ends::add);
    log.start();
    root.addAppender(log);
    server.whenReady(() -> ready.complete(true));
  }

  /// Static, because Logback keeps a detached appender until its next event.
  private static AppenderBase<ILoggingEvent> appender(Queue<String> lines) {
    return new AppenderBase<>() {
      @Override
      protected void append(ILoggingEvent event) {
        lines.add(event.getFormattedMessage());
      }
    };
  }

  public static ServerOptions options(List<String> flags) {
    return ServerOptions.of(ServerSettings.of(flags, Map.of(), List.of()), "");
  }

  public long member() {
    return server.member();
  }

  public long cluster() {
    return server.cluster();
  }

  public boolean isReady() {
    return ready.isDone();
  }

  @Override
  public void awaitReady(Duration limit) {
    assertThat(ready).as(() -> ends + "\n" + output()).succeedsWithin(limit);
  }

  /// Returns the messages of all servers in this process since this one opened its ports.
  @Override
  public String output() {
    return String.join("\n", lines);
  }

  /// Stops a member that the cluster has removed.
  public void stopRemoved() {
    server.close();
    ends.removeIf(PeerTransport.Expulsion.REMOVED::equals);
    stop();
  }

  @Override
  public void stop() {
    server.close();
    root.detachAppender(log);
    assertThat(ends).as("events that would have ended a process").isEmpty();
  }
}

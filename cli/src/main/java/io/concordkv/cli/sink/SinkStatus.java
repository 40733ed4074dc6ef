package io.concordkv.cli.sink;

import com.sun.net.httpserver.HttpServer;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.print.ShownText;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// The log and the metrics of a sink process. Any thread may read the metrics.
final class SinkStatus implements AutoCloseable {
  private final String name;
  private final PrintStream err;
  private final LongAdder changes = new LongAdder();
  private final LongAdder failures = new LongAdder();
  private final LongAdder skipped = new LongAdder();
  private volatile boolean leads;
  private volatile long currentNanos;
  private boolean failing;
  private @Nullable HttpServer server;

  SinkStatus(String name, PrintStream err) {
    this.name = name;
    this.err = err;
  }

  /// Serves `/metrics` at `HOST:PORT`.
  void listen(String address) {
    try {
      var url = URI.create(address.startsWith("http://") ? address : "http://" + address);
      server =
          HttpServer.create(
              new InetSocketAddress(url.getHost(), url.getPort()),
              0,
              "/metrics",
              exchange -> {
                try (exchange) {
                  var page = metrics().getBytes(StandardCharsets.UTF_8);
                  exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4");
                  exchange.sendResponseHeaders(200, page.length);
                  exchange.getResponseBody().write(page);
                }
              });
      server.setExecutor(Thread::startVirtualThread);
      server.start();
    } catch (IOException | IllegalArgumentException e) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "--listen-metrics needs a free address such as 127.0.0.1:9480: " + e.getMessage());
    }
  }

  private String metrics() {
    return metric("is_leader", "gauge", leads ? 1 : 0)
        + metric("lag_seconds", "gauge", leads ? (System.nanoTime() - currentNanos) / 1e9 : 0)
        + metric("changes_total", "counter", changes.sum())
        + metric("skipped_total", "counter", skipped.sum())
        + metric("failures_total", "counter", failures.sum());
  }

  private String metric(String metric, String type, Number value) {
    return "# TYPE concordkv_sink_%1$s %2$s\nconcordkv_sink_%1$s{sink=\"%3$s\"} %4$s\n"
        .formatted(metric, type, name, value);
  }

  void log(String text) {
    err.println(
        Instant.now().truncatedTo(ChronoUnit.SECONDS)
            + " sink "
            + name
            + ": "
            + ShownText.of(text));
  }

  void leads(boolean now) {
    currentNanos = System.nanoTime();
    leads = now;
  }

  /// The receiver has all changes that had arrived at this time.
  void currentAt(long nanos) {
    currentNanos = nanos;
  }

  void delivered(int count) {
    changes.add(count);
    if (failing) {
      log("the receiver accepts changes again");
    }
    failing = false;
  }

  void skipped(String id, String reason) {
    skipped.increment();
    log("skipped " + id + ", so the receiver lacks this value: " + reason);
  }

  void failed(String reason, long pauseMillis) {
    failures.increment();
    failing = true;
    log(reason + "; next attempt in " + pauseMillis + " ms");
  }

  @Override
  public void close() {
    if (server != null) {
      server.stop(0);
    }
  }
}

package io.concordkv.bench.stalls;

import io.concordkv.bench.BenchWaits;
import io.concordkv.bench.ClosedLoop;
import io.concordkv.bench.report.TablePrinter;
import io.concordkv.client.ConcordClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.concurrent.atomic.AtomicLong;

/// Measures the lag of a running standby under puts of 256 bytes to one shard: `StandbyLagBench
/// PRIMARY STANDBY SECONDS`. bench/standby-lag.sh starts both clusters.
public record StandbyLagBench(ConcordClient primary, ConcordClient standby, Duration phase) {
  private static final TablePrinter TABLE = new TablePrinter(System.out);
  private static final int CLIENTS = 100;
  private static final int KEYS = 100_000;
  private static final String VALUE = "v".repeat(256);
  private static final Duration SAMPLE = Duration.ofMillis(200);
  private static final long CAUGHT_UP_MILLIS = 1500;

  public static void main(String[] arguments) throws InterruptedException {
    try (var primary = ConcordClient.open(arguments[0]);
        var standby = ConcordClient.open(arguments[1])) {
      var bench =
          new StandbyLagBench(primary, standby, Duration.ofSeconds(Long.parseLong(arguments[2])));
      var _ = bench.measure("warm-up", Double.POSITIVE_INFINITY);
      var _ = bench.measure("half", bench.measure("highest", Double.POSITIVE_INFINITY) / 2);
    }
  }

  private long lagMillis() throws InterruptedException {
    Thread.sleep(SAMPLE);
    return standby.standby().status().getLagMillis();
  }

  /// Prints a row, and returns the puts a second.
  private double measure(String name, double rate) throws InterruptedException {
    long lag;
    do {
      lag = lagMillis();
    } while (lag <= 0 || lag > CAUGHT_UP_MILLIS);
    var puts = new AtomicLong();
    var lags = new ArrayList<Long>();
    long start = System.nanoTime();
    var load =
        ClosedLoop.start(
            CLIENTS,
            (double) phase.toSeconds(),
            () -> {
              long number = puts.getAndIncrement();
              long dueNanos = start + (long) (number * 1e9 / rate);
              BenchWaits.await(() -> Thread.sleep(Duration.ofNanos(dueNanos - System.nanoTime())));
              var _ = primary.kv().put("key/" + number % KEYS, VALUE);
            });
    while (System.nanoTime() - start < phase.toNanos()) {
      lags.add(lagMillis());
    }
    double reached = load.join().rate();
    Collections.sort(lags);
    TABLE
        .text("load", name)
        .number("puts a second", reached, 0)
        .count("median lag, ms", lags.get(lags.size() / 2))
        .count("highest lag, ms", lags.getLast())
        .endRow();
    return reached;
  }
}

package io.concordkv.bench.engines;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.HdrHistogram.Histogram;

/// Measures the latency that the machine itself causes. A thread that uses neither memory nor other
/// threads only computes, and the machine interrupts it. No store with calls of the same length can
/// have a lower tail latency: longer calls meet more interruptions.
final class MachineJitter {
  private static final String WORKLOAD = "computes";
  private static final int CALLS = 1_000_000;

  /// Each step depends on the previous one. Together they take about one, two and five
  /// microseconds.
  private static final List<Integer> STEPS = List.of(700, 1400, 3500);

  /// A gap between two clock reads above this limit counts as an interruption.
  private static final long AWAY_NANOS = 4_000;

  private static final long WATCHED_NANOS = 500_000_000;

  private final List<List<WorkloadResult>> rounds = new ArrayList<>();
  private final Histogram interruptions = new Histogram(2);
  private long watchedNanos;
  private long sink;

  void measure() {
    rounds.add(STEPS.stream().map(this::measure).toList());
    watchTheClock();
  }

  private void watchTheClock() {
    long began = System.nanoTime();
    long last = began;
    while (last - began < WATCHED_NANOS) {
      long now = System.nanoTime();
      if (now - last > AWAY_NANOS) {
        interruptions.recordValue(now - last);
      }
      last = now;
    }
    watchedNanos += last - began;
  }

  /// Returns the frequency and the length of interruptions.
  String interruptions() {
    return "%.2f times a millisecond, for %.1f us (median)"
        .formatted(
            interruptions.getTotalCount() * 1e6 / watchedNanos,
            interruptions.getValueAtPercentile(50) / 1e3);
  }

  private WorkloadResult measure(int steps) {
    var meter = new WorkloadMeter(Duration.ofSeconds(1), Set.of());
    meter.run(WORKLOAD, CALLS, 1, i -> compute(i, steps));
    sink += meter.sink();
    return Objects.requireNonNull(meter.figures().get(WORKLOAD));
  }

  private static long compute(long from, int steps) {
    long number = from;
    for (int step = 0; step < steps; step++) {
      number = (number ^ number >>> 29) * 0x5DEECE66DL;
    }
    return number;
  }

  /// Returns p50/p99/p99.9 of calls of each length.
  String latencies() {
    var texts = new ArrayList<String>();
    for (int i = 0; i < STEPS.size(); i++) {
      int length = i;
      texts.add(
          ResultTables.latencies(
              WorkloadResult.median(rounds.stream().map(r -> r.get(length)).toList())));
    }
    return String.join(", ", texts);
  }

  long sink() {
    return sink;
  }
}

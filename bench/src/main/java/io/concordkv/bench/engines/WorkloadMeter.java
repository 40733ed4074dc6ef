package io.concordkv.bench.engines;

import io.concordkv.bench.BenchWaits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/// Measures workloads, each with a time limit. It skips unselected workloads.
final class WorkloadMeter {
  private static final long LONGEST_NANOS = 60_000_000_000L;

  private final long budgetNanos;
  private final Set<String> wanted;
  private final Set<String> known = new LinkedHashSet<>();
  private final Map<String, WorkloadResult> figures = new LinkedHashMap<>();
  private long sink;

  /// Measures the workloads in `wanted`, or all if it is empty.
  WorkloadMeter(Duration budget, Set<String> wanted) {
    budgetNanos = budget.toNanos();
    this.wanted = wanted;
  }

  boolean wants(String workload) {
    known.add(workload);
    return wanted.isEmpty() || wanted.contains(workload);
  }

  /// Runs operation `i`. Returns a value that depends on the data it read.
  interface Operation {
    long run(int i);
  }

  /// Returns the names of all workloads, including skipped ones.
  Set<String> known() {
    return known;
  }

  /// Returns the results by workload, in the order of measurement.
  Map<String, WorkloadResult> figures() {
    return figures;
  }

  /// Returns a sum over all read data, so that the JVM cannot eliminate a read.
  long sink() {
    return sink;
  }

  /// Runs up to `calls` calls on this thread, each of which handles `pairs` pairs. Returns the
  /// number of calls.
  int run(String workload, int calls, int pairs, Operation operation) {
    if (!wants(workload)) {
      return 0;
    }
    var part = new Part(operation, 0, 1, calls);
    long cpu = ProcessorTime.nanos();
    long began = System.nanoTime();
    part.run();
    long ended = System.nanoTime();
    cpu = ProcessorTime.nanos() - cpu;
    keep(
        workload,
        WorkloadResult.of((double) part.done * pairs, ended - began, cpu, part.latencies));
    sink += part.sum;
    return part.done;
  }

  /// Runs up to `calls` calls, divided among one thread per element of `operations`.
  void runTogether(String workload, int calls, List<Operation> operations) {
    var parts = new ArrayList<Part>();
    var threads = new ArrayList<Thread>();
    for (int i = 0; i < operations.size(); i++) {
      var part = new Part(operations.get(i), i, operations.size(), calls);
      parts.add(part);
      threads.add(Thread.ofPlatform().name("load-" + i).unstarted(part));
    }
    long cpu = ProcessorTime.nanos();
    long began = System.nanoTime();
    threads.forEach(Thread::start);
    for (var thread : threads) {
      BenchWaits.await(thread::join);
    }
    long ended = System.nanoTime();
    cpu = ProcessorTime.nanos() - cpu;
    var latencies = latencies();
    int done = 0;
    for (var part : parts) {
      if (part.failed != null) {
        throw new AssertionError(workload + " failed", part.failed);
      }
      latencies.add(part.latencies);
      done += part.done;
      sink += part.sum;
    }
    keep(workload, WorkloadResult.of(done, ended - began, cpu, latencies));
  }

  private void keep(String workload, WorkloadResult figure) {
    figures.put(workload, figure);
  }

  private static Histogram latencies() {
    return new Histogram(1, LONGEST_NANOS, 2);
  }

  /// The share of one thread: every `step`-th call, starting at `first`.
  private final class Part implements Runnable {
    private final Operation operation;
    private final int first;
    private final int step;
    private final int end;
    private final Histogram latencies = latencies();
    private int done;
    private long sum;
    private @Nullable Throwable failed;

    Part(Operation operation, int first, int step, int end) {
      this.operation = operation;
      this.first = first;
      this.step = step;
      this.end = end;
    }

    @Override
    public void run() {
      try {
        long last = System.nanoTime();
        long deadline = last + budgetNanos;
        for (int i = first; i < end && last - deadline < 0; i += step) {
          sum += operation.run(i);
          long now = System.nanoTime();
          latencies.recordValue(Math.min(now - last, LONGEST_NANOS));
          last = now;
          done++;
        }
      } catch (Throwable escaped) {
        if (step == 1) {
          throw escaped;
        }
        failed = escaped;
      }
    }
  }
}

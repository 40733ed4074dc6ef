package io.concordkv.shadow;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/// A replicator's threads during one epoch. A job that fails names its problem in the report, and
/// is repeated.
public final class ReplicatorJobs implements AutoCloseable {
  public static final String COPY = "the copy";

  private static final Duration AFTER_FAILURE = Duration.ofSeconds(1);
  private static final Duration END_PATIENCE = Duration.ofSeconds(10);

  private final ReplicatorEpoch epoch;
  private final ShadowHost host;
  private final List<ShadowHost.Task> threads = new ArrayList<>();
  private volatile boolean closed;

  interface Job {
    void run() throws InterruptedException;
  }

  ReplicatorJobs(ReplicatorEpoch epoch) {
    this.epoch = epoch;
    host = epoch.host;
  }

  /// Runs `job` again and again. After a slow run it pauses for `slowdown` times as long.
  void repeat(String name, Duration pause, int slowdown, Job job) {
    threads.add(host.start(name, () -> loop(name, pause, slowdown, job)));
  }

  /// Runs `job` again and again, and waits briefly for its first run, on which later jobs depend.
  void start(String name, Duration pause, Job job) throws InterruptedException {
    var ran = new AtomicBoolean();
    repeat(
        name,
        pause,
        0,
        () -> {
          try {
            job.run();
          } finally {
            ran.set(true);
          }
        });
    long startNanos = host.nanos();
    while (!ran.get() && !host.hasPassed(startNanos, AFTER_FAILURE)) {
      host.sleep(Duration.ofMillis(10));
    }
  }

  private void loop(String name, Duration pause, int slowdown, Job job) {
    try {
      while (!closed) {
        long startNanos = host.nanos();
        boolean done = attempt(name, job);
        var busy = Duration.ofNanos(done ? (host.nanos() - startNanos) * slowdown : 0);
        host.sleep(Collections.max(List.of(pause, done ? busy : AFTER_FAILURE)));
      }
    } catch (InterruptedException | ReplicatorEpoch.Ended ended) {
      // The replicator's main thread notices the end of the epoch by itself.
    }
  }

  /// Returns whether `job` has succeeded.
  boolean attempt(String name, Job job) throws InterruptedException {
    try {
      job.run();
      epoch.problem(name, "");
      return true;
    } catch (ReplicatorEpoch.Ended ended) {
      throw ended;
    } catch (RuntimeException failure) {
      if (closed || host.takeInterrupt()) {
        throw new InterruptedException();
      }
      epoch.problem(name, host.describe(failure));
      return false;
    }
  }

  @Override
  public void close() {
    closed = true;
    threads.forEach(ShadowHost.Task::interrupt);
    boolean interrupted = host.takeInterrupt();
    try {
      for (var thread : threads) {
        var _ = thread.join(END_PATIENCE);
      }
    } catch (InterruptedException again) {
      interrupted = true;
    }
    if (interrupted) {
      host.currentTask().interrupt();
    }
  }
}

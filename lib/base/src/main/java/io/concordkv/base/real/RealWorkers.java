package io.concordkv.base.real;

import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Workers;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// A pool of daemon threads for each lane. A thread starts with the first work for it.
final class RealWorkers implements Workers {
  private static final Duration END_OF_WORK = Duration.ofSeconds(10);

  private static final int MAX_READ_THREADS = 16;
  private static volatile Runnable preparation = () -> {};

  private final Consumer<Throwable> fatal;
  private final ThreadPoolExecutor log;
  private final ThreadPoolExecutor read;
  private final ThreadPoolExecutor scan;
  private final ThreadPoolExecutor apply;
  private final ThreadPoolExecutor background;
  private volatile boolean stopped;

  RealWorkers(String name, Consumer<Throwable> fatal) {
    this.fatal = fatal;
    log = pool(name + "-log", 1);
    int cores = Runtime.getRuntime().availableProcessors();
    read = pool(name + "-read", Math.clamp(cores, 2, MAX_READ_THREADS));
    // Scans leave half of the processors to the loop and to short reads.
    scan = pool(name + "-scan", Math.clamp(cores / 2, 1, MAX_READ_THREADS / 2));
    apply = pool(name + "-apply", 1);
    background = pool(name + "-background", 2);
    background.setThreadFactory(afterPreparation(background.getThreadFactory()));
  }

  /// Runs `task` first in each new thread for background work.
  static void prepareBackgroundThreads(Runnable task) {
    preparation = task;
  }

  private static ThreadFactory afterPreparation(ThreadFactory threads) {
    return work ->
        threads.newThread(() -> {
          preparation.run();
          work.run();
        });
  }

  private static ThreadPoolExecutor pool(String name, int threads) {
    var factory = Thread.ofPlatform().daemon().name(name + "-", 1).factory();
    return new ThreadPoolExecutor(
        threads,
        threads,
        0,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(),
        factory,
        new ThreadPoolExecutor.DiscardPolicy());
  }

  @Override
  public <T> void run(Lane lane, Supplier<T> work, Scheduler home, Consumer<T> then) {
    runSteps(lane, () -> Optional.of(work.get()), home, then);
  }

  @Override
  public <T> void runSteps(
      Lane lane, Supplier<Optional<T>> step, Scheduler home, Consumer<T> then) {
    var pool =
        switch (lane) {
          case LOG -> log;
          case READ -> read;
          case SCAN -> scan;
          case APPLY -> apply;
          case BACKGROUND -> background;
        };
    pool.execute(() -> run(pool, step, home, then));
  }

  private <T> void run(
      ThreadPoolExecutor pool, Supplier<Optional<T>> step, Scheduler home, Consumer<T> then) {
    try {
      while (!stopped) {
        var told = step.get();
        if (told.isPresent()) {
          // If the loop is idle, this thread runs the task itself, unless more work waits here.
          home.postAndHelp(() -> then.accept(told.get()), () -> !pool.getQueue().isEmpty());
          return;
        } else if (!pool.getQueue().isEmpty()) {
          pool.execute(() -> run(pool, step, home, then));
          return;
        }
      }
    } catch (Throwable escaped) {
      stopped = true;
      fatal.accept(escaped);
    }
  }

  /// Starts no more work.
  void halt() {
    stopped = true;
  }

  /// Starts no more work and waits up to 10 seconds for each lane. Threads are not interrupted,
  /// because that would close their files.
  void stop() {
    stopped = true;
    log.shutdown();
    read.shutdown();
    scan.shutdown();
    apply.shutdown();
    background.shutdown();
    await(log);
    await(read);
    await(scan);
    await(apply);
    await(background);
  }

  /// An interrupt does not end the wait, since the caller closes the files of the workers next.
  private static void await(ThreadPoolExecutor pool) {
    long deadline = System.nanoTime() + END_OF_WORK.toNanos();
    boolean interrupted = false;
    while (!pool.isTerminated() && deadline - System.nanoTime() > 0) {
      try {
        boolean _ = pool.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      } catch (InterruptedException _) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}

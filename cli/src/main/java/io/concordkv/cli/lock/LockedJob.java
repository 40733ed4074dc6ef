package io.concordkv.cli.lock;

import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.job.JobProcesses;
import io.concordkv.cli.job.JobProgram;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.coordination.HeldLock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/// Runs the program of `concord lock`, and returns when the lock may be released.
///
/// - A signal, or a program that was killed by one: all processes get SIGTERM, and SIGKILL after a
///   grace period. The lock is renewed until the last one has ended.
/// - A lost lock: all processes get SIGKILL at once, because the next holder may be starting.
/// - A program that ends by itself: the lock is held until its subprocesses have ended, unless the
///   user has declared them daemons.
final class LockedJob {
  private static final Duration UNLIMITED = Duration.ofNanos(Long.MAX_VALUE);
  private static final Duration RUNNING_SCAN = Duration.ofSeconds(1);
  private static final Duration ENDING_SCAN = Duration.ofMillis(100);

  /// Ctrl-C reaches the program, too. It has this long to end before it gets SIGTERM.
  private static final Duration INTERRUPT_GRACE = Duration.ofSeconds(5);

  /// A signal to the process group may end the program before this process has handled it.
  private static final Duration SIGNAL_DELAY = Duration.ofMillis(300);

  private static final int NAMED_PROCESSES = 10;

  private final CommandSession session;
  private final HeldLock lock;
  private final Duration killAfter;
  private final boolean waitAll;
  private final Semaphore events = new Semaphore(0);
  private volatile boolean signalled;
  private volatile boolean ctrlC;

  /// @param killAfter the time between SIGTERM and SIGKILL
  /// @param waitAll whether to wait for the subprocesses of a program that ends by itself
  LockedJob(CommandSession session, HeldLock lock, Duration killAfter, boolean waitAll) {
    this.session = session;
    this.lock = lock;
    this.killAfter = killAfter;
    this.waitAll = waitAll;
  }

  /// Stops the job. Any thread may call it.
  ///
  /// @param interrupt whether the signal is that of Ctrl-C
  void signal(boolean interrupt) {
    ctrlC = interrupt;
    signalled = true;
    events.release();
  }

  /// Returns the exit code of the program.
  ///
  /// @throws CommandFailure if the job was killed because the lock was lost
  int run(List<String> words) throws InterruptedException {
    if (Thread.interrupted() || signalled) {
      throw new InterruptedException();
    }
    var variables =
        Map.of("ETCD_LOCK_KEY", lock.key(), "ETCD_LOCK_REV", Long.toString(lock.revision()));
    var job = new JobProcesses(() -> JobProgram.start(session.out(), words, variables));
    var exit = job.program().exit();
    var _ = exit.whenComplete((_, _) -> events.release());
    var _ = lock.lost().thenRun(events::release);

    waitWhile(() -> !signalled && job.runs() && !exit.isDone(), UNLIMITED, RUNNING_SCAN);
    if (!mustStop() && !wasKilled(exit.join())) {
      waitWhile(() -> !signalled && job.runs(), SIGNAL_DELAY, ENDING_SCAN);
      if (waitAll && !mustStop()) {
        announceWait(job.all());
        waitWhile(() -> !signalled && job.runs(), UNLIMITED, ENDING_SCAN);
      }
      if (!mustStop()) {
        return job.program().await();
      }
    }
    stop(job);
    return job.program().await();
  }

  private boolean mustStop() {
    return signalled || !lock.held();
  }

  /// A shell reports a killed command with the same codes.
  private static boolean wasKilled(int exit) {
    return exit > 128 && exit <= 128 + 64;
  }

  private void stop(JobProcesses job) {
    if (ctrlC) {
      waitWhile(() -> !job.program().exit().isDone(), INTERRUPT_GRACE, ENDING_SCAN);
    }
    waitWhile(
        () -> {
          job.terminate();
          return job.runs();
        },
        killAfter,
        ENDING_SCAN);
    if (!job.runs()) {
      return;
    }
    // The output may block, so the kill comes before any message.
    do {
      job.kill();
      pause(ENDING_SCAN.toNanos());
    } while (job.runs());
    if (!lock.held()) {
      var reason = lock.lost().isDone() ? " (" + lock.lost().join().getMessage() + ")" : "";
      throw new CommandFailure(
          ExitCode.ERROR,
          "the lock was lost before the program ended" + reason + ", so the job was killed");
    }
    session.err().println("Warning: the job did not end within --kill-after, so it was killed");
  }

  /// Waits while the lock is held and `condition` is true.
  private void waitWhile(BooleanSupplier condition, Duration limit, Duration period) {
    long start = System.nanoTime();
    while (lock.held() && condition.getAsBoolean()) {
      long left = TimeUnit.NANOSECONDS.convert(limit) - (System.nanoTime() - start);
      if (left <= 0) {
        return;
      }
      pause(Math.min(left, period.toNanos()));
    }
  }

  private void pause(long nanos) {
    try {
      var _ = events.tryAcquire(nanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException ctrlCInShell) {
      signal(true);
    }
  }

  private void announceWait(List<ProcessHandle> left) {
    if (left.isEmpty()) {
      return;
    }
    var ids =
        left.stream()
            .limit(NAMED_PROCESSES)
            .map(each -> Long.toString(each.pid()))
            .collect(Collectors.joining(", "));
    session
        .err()
        .printf(
            "The lock is held while %d %s of the program still %s (PID %s). For daemons, add --wait-all=false%n",
            left.size(),
            left.size() == 1 ? "subprocess" : "subprocesses",
            left.size() == 1 ? "runs" : "run",
            ids);
  }
}

package io.concordkv.cli.lock;

import io.concordkv.cli.outcome.ExitCode;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Lets a command release its resources after a signal such as that of Ctrl-C.
///
/// The signal interrupts the thread of the command, which then has [#PATIENCE_SECONDS] to end. If
/// it runs a job, the signal stops that job instead, without this limit. The process ends with the
/// exit code that the command has reported.
public final class SignalledEnd implements AutoCloseable {
  private static final int PATIENCE_SECONDS = 10;

  private final Thread worker = Thread.currentThread();
  private final CountDownLatch finished = new CountDownLatch(1);
  private final Thread hook = new Thread(this::release, "release after a signal");
  private volatile int exit = ExitCode.INTERRUPTED.number();
  private volatile @Nullable LockedJob job;

  private SignalledEnd() {}

  /// Handles signals until [#close]. The calling thread is the one to interrupt.
  public static SignalledEnd begin() {
    var end = new SignalledEnd();
    Runtime.getRuntime().addShutdownHook(end.hook);
    return end;
  }

  private void release() {
    try {
      var running = job;
      if (running == null) {
        worker.interrupt();
      } else {
        running.signal(isInterrupt());
      }
      // The job may have started since, and then sees the interrupt.
      if (!finished.await(PATIENCE_SECONDS, TimeUnit.SECONDS) && job == null) {
        return;
      }
      finished.await();
      Runtime.getRuntime().halt(exit);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// The JVM runs the shutdown after a signal on a thread with the name of the signal.
  private static boolean isInterrupt() {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> thread.getName().equals("SIGINT handler"));
  }

  /// Passes a signal to `next`, and waits for its end. Call it before the job starts.
  void awaits(LockedJob next) {
    job = next;
  }

  /// Reports the exit code with which a signal shall end the process.
  public void exitWith(int code) {
    exit = code;
  }

  int exit() {
    return exit;
  }

  @Override
  public void close() {
    finished.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException ending) {
      // The hook ends the process.
    }
  }
}

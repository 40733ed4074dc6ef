package io.concordkv.spring.support;

import io.concordkv.client.ClientException;
import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.client.kv.LockLostException;
import java.util.concurrent.CancellationException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/// Repeats a step on a thread of its own until it is closed. After a failure, it pauses.

public final class RepeatedTask implements AutoCloseable {
  private static final Log LOG = LogFactory.getLog(RepeatedTask.class);
  private static final long FIRST_PAUSE_MILLIS = 200;
  private static final long MAX_PAUSE_MILLIS = 5000;
  private static final long CLOSE_MILLIS = 30_000;

  private final Thread thread;
  private volatile boolean closed;

  /// Work that ends when its thread is interrupted.
  public interface Step {
    void run() throws InterruptedException;
  }

  public RepeatedTask(String name, Step step) {
    thread = new Thread(() -> repeat(name, step), "concord " + name);
    thread.setDaemon(true);
    thread.start();
  }

  private void repeat(String name, Step step) {
    int failures = 0;
    var logged = "";
    while (!closed) {
      try {
        Thread.sleep(
            failures == 0
                ? 0
                : RetryBackoff.doubled(FIRST_PAUSE_MILLIS, MAX_PAUSE_MILLIS, failures - 1));
        step.run();
        failures = 0;
        logged = "";
      } catch (InterruptedException | RuntimeException failure) {
        failures++;
        if (!closed && !logged.equals(failure.toString())) {
          logged = failure.toString();
          LOG.warn(
              "the " + name + " has failed and will be retried: " + failure,
              failure.getCause() instanceof Error error ? error : null);
        }
      }
    }
  }

  /// Revokes a lease, also on an interrupted thread. If no member does so, the lease expires.
  public static void release(Runnable revocation) {
    boolean interrupted = Thread.interrupted();
    try {
      revocation.run();
    } catch (ClientException | CancellationException failure) {
      LOG.warn("a lease stays until it expires: " + failure.getMessage());
    } catch (LockLostException lost) {
      // The callers report a loss in the way that Spring expects.
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// Interrupts the step, and waits for its end.
  @Override
  public void close() {
    closed = true;
    thread.interrupt();
    try {
      thread.join(CLOSE_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

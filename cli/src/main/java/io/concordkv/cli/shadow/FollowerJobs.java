package io.concordkv.cli.shadow;

import io.concordkv.client.ClientException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// The threads of one term of a follower. A job that fails names its problem in the report, and is
/// repeated.
final class FollowerJobs implements AutoCloseable {
  static final String COPY = "the copy";

  private static final Duration AFTER_FAILURE = Duration.ofSeconds(1);
  private static final Duration END_PATIENCE = Duration.ofSeconds(10);

  private final FollowerTerm term;
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean closed;

  interface Job {
    void run() throws InterruptedException;
  }

  FollowerJobs(FollowerTerm term) {
    this.term = term;
  }

  /// Runs `job` again and again. After a slow run it pauses for `slowdown` times as long.
  void repeat(String name, Duration pause, int slowdown, Job job) {
    threads.add(
        Thread.ofPlatform().daemon().name(name).start(() -> loop(name, pause, slowdown, job)));
  }

  private void loop(String name, Duration pause, int slowdown, Job job) {
    try {
      while (!closed) {
        long startNanos = System.nanoTime();
        boolean done = attempt(name, job);
        var busy = Duration.ofNanos(done ? (System.nanoTime() - startNanos) * slowdown : 0);
        Thread.sleep(Collections.max(List.of(pause, done ? busy : AFTER_FAILURE)));
      }
    } catch (InterruptedException | FollowerTerm.Ended ended) {
      // The thread of the term notices its end by itself.
    }
  }

  /// Returns whether `job` has succeeded.
  boolean attempt(String name, Job job) throws InterruptedException {
    try {
      job.run();
      term.problem(name, "");
      return true;
    } catch (FollowerTerm.Ended ended) {
      throw ended;
    } catch (RuntimeException failure) {
      if (closed || Thread.interrupted()) {
        throw new InterruptedException();
      }
      term.problem(name, describe(failure));
      return false;
    }
  }

  static String describe(Throwable failure) {
    if (failure instanceof ClientException.Rejected rejected) {
      var text = rejected.endpoint() + ": " + rejected.getLocalizedMessage();
      if (ShadowKeyspace.isAboutLogin(rejected)) {
        return text + ". Start the follower with the current credentials of root in both stores";
      } else if (text.contains("database space exceeded")) {
        return text
            + ". The keyspace is full: raise its quota, and run `concord alarm disarm` there";
      }
      return text.contains("too large") || text.contains("exceeds maximum size")
          ? text + ". Give ConcordKV the --max-request-bytes of etcd"
          : text;
    }
    if (failure instanceof UncheckedIOException) {
      return failure.getMessage() + ". Choose another --work-dir";
    }
    return failure instanceof ClientException || failure instanceof ShadowObstacle
        ? String.valueOf(failure.getMessage())
        : failure.toString();
  }

  @Override
  public void close() {
    closed = true;
    threads.forEach(Thread::interrupt);
    boolean interrupted = Thread.interrupted();
    try {
      for (var thread : threads) {
        var _ = thread.join(END_PATIENCE);
      }
    } catch (InterruptedException again) {
      interrupted = true;
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}

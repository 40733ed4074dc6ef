package io.concordkv.stress;

import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Timer;
import java.time.Duration;
import java.util.concurrent.ConcurrentLinkedQueue;

/// A loop that runs its tasks when a thread of the test calls [#runOne()] or [#runAll()].
public final class KeptLoop implements Scheduler {
  private final ConcurrentLinkedQueue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  @Override
  public void post(Runnable task) {
    tasks.add(task);
  }

  @Override
  public Timer after(Duration delay, Runnable task) {
    throw new UnsupportedOperationException();
  }

  /// Runs the next task. Returns false if there was none.
  public boolean runOne() {
    var task = tasks.poll();
    if (task != null) {
      task.run();
    }
    return task != null;
  }

  /// Runs all tasks, and the tasks that they post.
  public void runAll() {
    while (runOne()) {
      // Continue with the next task.
    }
  }
}

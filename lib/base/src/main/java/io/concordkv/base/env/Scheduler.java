package io.concordkv.base.env;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/// An event loop: runs tasks one at a time, in the order of posting.
public interface Scheduler {
  /// Runs `task` on the loop after all earlier tasks. Any thread may call it.
  void post(Runnable task);

  /// Posts `task` from a thread that would only wait for the result. If the loop is idle, this
  /// thread runs its tasks until `done` or until none are left, which avoids thread switches. It
  /// may return before `task` is done.
  default void postAndHelp(Runnable task, BooleanSupplier done) {
    post(task);
  }

  /// Runs `task` on the loop after `delay`. Called on the loop.
  Timer after(Duration delay, Runnable task);

  /// Runs a task that responds to a caller or releases a resource on the loop, after `delay`. If
  /// the scheduler's owner, such as a replica, ends first, the task runs at once instead of being
  /// canceled.
  default Timer afterOrAtEnd(Duration delay, Runnable task) {
    return after(delay, task);
  }
}

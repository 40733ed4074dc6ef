package io.concordkv.base.wrapper;

import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Timer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;

/// Owns the timers and registrations of an object that ends before its loop, such as a replica.
/// [#end] cancels them all, so that none keeps the object reachable. Internal API.
///
/// Posted tasks also run after the end, since late requests need a response. Any thread may post;
/// all other calls are on the loop.
public final class Lifetime implements Scheduler {
  private final Scheduler loop;
  private final Set<OwnedTimer> timers = new LinkedHashSet<>();
  private final ArrayDeque<Runnable> cleanups = new ArrayDeque<>(2);

  /// Whether [#end] has run.
  private boolean ended;

  public Lifetime(Scheduler loop) {
    this.loop = loop;
  }

  @Override
  public void post(Runnable task) {
    loop.post(task);
  }

  @Override
  public void postAndHelp(Runnable task, BooleanSupplier done) {
    loop.postAndHelp(task, done);
  }

  /// The task never runs after the end.
  @Override
  public Timer after(Duration delay, Runnable task) {
    return ended ? () -> {} : new OwnedTimer(delay, task, false);
  }

  /// After the end, the task waits for its whole delay, so that a retry cannot spin.
  @Override
  public Timer afterOrAtEnd(Duration delay, Runnable task) {
    return ended ? loop.after(delay, task) : new OwnedTimer(delay, task, true);
  }

  /// Keeps `observer` in `observers` until the end.
  public <T> void register(Collection<T> observers, T observer) {
    observers.add(observer);
    onEnd(() -> observers.remove(observer));
  }

  /// Runs `cleanup` at the end, or at once if that has passed.
  public void onEnd(Runnable cleanup) {
    if (ended) {
      cleanup.run();
    } else {
      cleanups.push(cleanup);
    }
  }

  /// Cancels the timers, and runs the cleanups, the latest one first. Further calls do nothing.
  public void end() {
    ended = true;
    timers.forEach(OwnedTimer::ownerEnded);
    timers.clear();
    while (!cleanups.isEmpty()) {
      cleanups.pop().run();
    }
  }

  private final class OwnedTimer implements Timer {
    private final Runnable task;
    private final boolean dueAtEnd;

    /// The timer of the underlying loop that runs the task.
    private Timer scheduled;

    OwnedTimer(Duration delay, Runnable task, boolean dueAtEnd) {
      this.task = task;
      this.dueAtEnd = dueAtEnd;
      scheduled = loop.after(delay, this::fire);
      timers.add(this);
    }

    private void fire() {
      timers.remove(this);
      task.run();
    }

    private void ownerEnded() {
      scheduled.cancel();
      if (dueAtEnd) {
        scheduled = loop.after(Duration.ZERO, task);
      }
    }

    @Override
    public void cancel() {
      timers.remove(this);
      scheduled.cancel();
    }
  }
}

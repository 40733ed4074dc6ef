package io.concordkv.base.real;

import io.concordkv.base.Check;
import io.concordkv.base.env.Clock;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Timer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The production event loop. One thread at a time runs its tasks and owns all state of its shards.
///
/// 1. [#post] pushes a task on a lock-free stack with one compare-and-swap.
/// 2. The loop takes the whole stack with one exchange and reverses it. So a burst needs one
///    wake-up, and tasks run in the order of posting.
/// 3. Due timers run between two bursts, so a busy loop does not starve them.
/// 4. The thread parks when it has no task and no due timer.
///
/// Usually the loop's own thread runs the tasks. A thread that would only wait for the response to
/// its task can run the loop itself while the loop is idle ([#postAndHelp]; Hendler, Incze, Shavit,
/// Tzafrir, "Flat Combining", 2010). The field `runner` is that lock: a compare-and-swap takes it
/// and a volatile write releases it, so the next thread sees all earlier changes.
///
/// No posted task is left waiting. A thread that posts either takes the free lock or wakes the
/// loop's thread. A thread that releases the lock checks the stack again and wakes the loop's
/// thread if necessary. While another thread holds the lock, the loop's thread polls at short
/// intervals and needs no wake-up.
///
/// After a task has thrown, no other task runs. The loop's own thread always reports the throwable,
/// even if another thread ran the task. That thread may have no stack left for any call, not even
/// for a wake-up. Therefore the loop's thread never sleeps longer than a second.
final class EventLoop implements Scheduler {
  private static final long NONE = Long.MAX_VALUE;
  private static final long MOMENT_NANOS = 100_000;
  private static final long LONGEST_SLEEP_NANOS = 1_000_000_000;

  private final Thread thread;
  private final Clock clock;
  private final Consumer<Throwable> fatal;
  private final AtomicReference<@Nullable Node> posted = new AtomicReference<>();
  private final TimerHeap timers = new TimerHeap();

  /// The thread that may run tasks; null if there is none.
  private final AtomicReference<@Nullable Thread> runner = new AtomicReference<>();

  /// The deadline of the next timer when the lock was last released.
  private volatile long deadline = NONE;

  /// Whether the loop's thread sleeps or is about to, so that a post must wake it.
  private volatile boolean parked;

  private volatile boolean stopped;

  /// The throwable that a task has thrown. Its thread runs no other task.
  private volatile @Nullable Throwable escaped;

  private static final class Node {
    private final Runnable task;

    /// The next older task while the node is posted, and the next newer one once the loop has taken
    /// it.
    private @Nullable Node next;

    private Node(Runnable task) {
      this.task = task;
    }
  }

  EventLoop(String name, Clock clock, Consumer<Throwable> fatal) {
    this.clock = clock;
    this.fatal = fatal;
    thread = Thread.ofPlatform().daemon().name(name).unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  /// Finishes the current task and starts no other one. Waits for that unless called on the loop
  /// itself.
  void stop() {
    halt();
    if (!isCurrent() && !Thread.currentThread().equals(thread)) {
      boolean interrupted = false;
      while (thread.isAlive()) {
        try {
          thread.join();
        } catch (InterruptedException _) {
          interrupted = true;
        }
      }
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// Lets the current task finish and starts no other one. It does not wait for that task.
  void halt() {
    stopped = true;
    LockSupport.unpark(thread);
  }

  boolean isCurrent() {
    return Thread.currentThread().equals(runner.get());
  }

  @Override
  public void post(Runnable task) {
    boolean first = push(task);
    // Only the thread that finds the stack empty has to wake the loop. The holder of the lock
    // checks the stack itself.
    if (first && parked && !isCurrent()) {
      LockSupport.unpark(thread);
    }
  }

  @Override
  public void postAndHelp(Runnable task, BooleanSupplier done) {
    push(task);
    var self = Thread.currentThread();
    if (!runner.compareAndSet(null, self)) {
      // The holder of the lock checks the stack again when it releases the lock.
      return;
    }
    boolean interrupted = false;
    try {
      // An interrupt is addressed to the caller, and would close the files that tasks use.
      interrupted = Thread.interrupted();
      while (!stopped && runAll() && !done.getAsBoolean()) {
        // The tasks may have posted more.
      }
    } catch (Throwable thrown) {
      escaped = thrown;
      stopped = true;
    } finally {
      boolean earlier = releaseLoop();
      if (earlier || posted.get() != null || stopped) {
        LockSupport.unpark(thread);
      }
      if (interrupted) {
        self.interrupt();
      }
    }
  }

  /// Returns whether the stack was empty.
  private boolean push(Runnable task) {
    var node = new Node(task);
    @Nullable Node top;
    do {
      top = posted.get();
      node.next = top;
    } while (!posted.compareAndSet(top, node));
    return top == null;
  }

  @Override
  public Timer after(Duration delay, Runnable task) {
    Check.that(isCurrent(), "a timer is set on its own loop");
    return timers.add(clock.nanos() + delay.toNanos(), task);
  }

  private void run() {
    try {
      while (!stopped) {
        if (runner.compareAndSet(null, thread)) {
          while (!stopped && runAll()) {
            // The tasks may have posted more.
          }
          releaseLoop();
        }
        park();
      }
    } catch (Throwable thrown) {
      escaped = thrown;
      stopped = true;
    }
    end();
  }

  /// Starts no more tasks. Another thread may still run one, which may fail as well.
  private void end() {
    while (escaped == null && runner.get() != null) {
      LockSupport.parkNanos(this, MOMENT_NANOS);
    }
    try {
      var why = escaped;
      if (why != null) {
        fatal.accept(why);
      }
    } finally {
      runner.set(null);
    }
  }

  private boolean runAll() {
    boolean ran = runPosted();
    return runTimers() || ran;
  }

  /// Releases the lock. Returns whether the next timer is due earlier than the previous deadline.
  private boolean releaseLoop() {
    long before = deadline;
    long next = timers.isEmpty() ? NONE : timers.nextDeadlineNanos();
    if (next != before) {
      deadline = next;
    }
    runner.set(null);
    return next != NONE && (before == NONE || next - before < 0);
  }

  private boolean runPosted() {
    var node = inOrder(posted.getAndSet(null));
    boolean any = node != null;
    while (node != null && !stopped) {
      node.task.run();
      node = node.next;
    }
    return any;
  }

  private static @Nullable Node inOrder(@Nullable Node top) {
    Node first = null;
    var node = top;
    while (node != null) {
      var next = node.next;
      node.next = first;
      first = node;
      node = next;
    }
    return first;
  }

  private boolean runTimers() {
    if (timers.isEmpty()) {
      return false;
    }
    boolean any = false;
    long now = clock.nanos();
    for (var task = timers.poll(now); task != null && !stopped; task = timers.poll(now)) {
      any = true;
      task.run();
    }
    return any;
  }

  private void park() {
    parked = true;
    if (stopped) {
      parked = false;
      return;
    }
    long due = deadline;
    if (runner.get() != null) {
      LockSupport.parkNanos(this, MOMENT_NANOS);
    } else if (posted.get() == null) {
      if (due == NONE) {
        LockSupport.parkNanos(this, LONGEST_SLEEP_NANOS);
      } else {
        long wait = due - clock.nanos();
        if (wait > 0) {
          LockSupport.parkNanos(this, Math.min(wait, LONGEST_SLEEP_NANOS));
        }
      }
    }
    parked = false;
  }
}

package io.concordkv.shadow;

import io.concordkv.base.env.Clock;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/// The process of a replicator or a command. Any thread may call it.
public interface ShadowHost extends Clock {
  /// A thread.
  interface Task {
    /// Returns whether the thread has ended within `timeout`.
    boolean join(Duration timeout) throws InterruptedException;

    void interrupt();
  }

  /// A lock that may be held across calls to a store.
  interface Mutex {
    void lock() throws InterruptedException;

    void unlock();
  }

  /// Names the machine and the process.
  String name();

  RandomGenerator random();

  void log(String line);

  /// The cause and the remedy of a failed call.
  String describe(RuntimeException failure);

  void sleep(Duration duration) throws InterruptedException;

  Task start(String name, Runnable body);

  Task currentTask();

  /// Clears the interrupt of the calling thread, and returns whether it had one.
  boolean takeInterrupt();

  Mutex newMutex();

  /// Applies `call` to all items at the same time. It must not throw.
  <T, R> List<R> map(List<T> items, Function<T, R> call) throws InterruptedException;

  default long millis() {
    return wall().toEpochMilli();
  }

  default boolean hasPassed(long sinceNanos, Duration duration) {
    return nanos() - sinceNanos >= duration.toNanos();
  }
}

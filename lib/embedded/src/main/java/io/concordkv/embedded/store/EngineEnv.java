package io.concordkv.embedded.store;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Workers;
import io.concordkv.base.wrapper.ForwardingEnv;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The environment of the engine or the log of a store. It is that of the store, except for work
/// that fails on a full disk: this work is not an error, but runs again when the store decides.
///
/// Before the store closes, the engine is flushed only to make the next opening faster. If that
/// flush meets a full disk, it is abandoned: its result never arrives, as in a crash.
///
/// Owned by the store's loop.
final class EngineEnv implements ForwardingEnv, Workers {
  /// Decides when work that failed on a full disk runs again.
  interface DiskFullHandler {
    /// @param retry runs the work once more
    void diskFull(FileException noSpace, Runnable retry);
  }

  private final Env env;
  private DiskFullHandler handler =
      (noSpace, _) -> {
        throw noSpace;
      };

  /// The number of jobs whose result has not reached the engine. Any thread may start one.
  private final AtomicInteger running = new AtomicInteger();

  /// The task that waits for the end of all jobs, or null.
  private @Nullable Runnable onIdle;

  /// Whether a full disk abandons the work instead of suspending it.
  private boolean expendable;

  /// The last error for a full disk, or null.
  private @Nullable FileException lastDiskFull;

  EngineEnv(Env env) {
    this.env = env;
  }

  /// Sets the handler. Without one, a full disk is an error of the loop.
  void onDiskFull(DiskFullHandler next) {
    handler = next;
  }

  /// From now on, work that meets a full disk is abandoned.
  void abandonOnDiskFull() {
    expendable = true;
    lastDiskFull = null;
  }

  /// The last error on a full disk; null if there was none.
  @Nullable FileException lastDiskFull() {
    return lastDiskFull;
  }

  /// Whether work was abandoned, so that the engine makes no more progress.
  boolean isAbandoned() {
    return expendable && lastDiskFull != null;
  }

  @Override
  public <T> void run(Lane lane, Supplier<T> work, Scheduler loop, Consumer<T> then) {
    runSteps(lane, () -> Optional.of(work.get()), loop, then);
  }

  @Override
  public <T> void runSteps(
      Lane lane, Supplier<Optional<T>> step, Scheduler loop, Consumer<T> then) {
    Runnable retry = () -> runSteps(lane, step, loop, then);
    running.incrementAndGet();
    env.workers().runSteps(lane, () -> attempt(step, retry, then), loop, this::finish);
  }

  private void finish(Runnable next) {
    next.run();
    var waiting = onIdle;
    if (running.decrementAndGet() == 0 && waiting != null) {
      onIdle = null;
      waiting.run();
    }
  }

  /// Runs `then` when no job is left. The close of an engine does not wait for its jobs, which may
  /// still create and delete files.
  void whenIdle(Runnable then) {
    if (running.get() == 0) {
      then.run();
    } else {
      onIdle = then;
    }
  }

  /// Runs a step. Returns the task for the loop that follows from its result, if any.
  private <T> Optional<Runnable> attempt(
      Supplier<Optional<T>> step, Runnable retry, Consumer<T> then) {
    try {
      return step.get().map(result -> () -> then.accept(result));
    } catch (FileException failed) {
      if (failed.kind() != FileException.Kind.NO_SPACE) {
        throw failed;
      }
      return Optional.of(() -> diskFull(failed, retry));
    }
  }

  /// Work failed on a full disk; `retry` repeats it.
  void diskFull(FileException noSpace, Runnable retry) {
    lastDiskFull = noSpace;
    if (expendable) {
      env.reached("embedded/no-room-to-save");
    } else {
      handler.diskFull(noSpace, retry);
    }
  }

  @Override
  public Env env() {
    return env;
  }

  @Override
  public Workers workers() {
    return this;
  }
}

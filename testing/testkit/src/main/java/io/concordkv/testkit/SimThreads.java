package io.concordkv.testkit;

import io.concordkv.base.Check;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Threads of simulated processes, for blocking APIs that wait for an event loop. Only one of these
/// threads runs at a time, and no loop runs in the meantime. A thread yields only where it waits
/// ([io.concordkv.base.env.Scheduler#postAndHelp]) and continues after the event that ended its
/// wait. So a run is reproducible from its seed.
///
/// If a process ends, its waiting threads are unwound.
public final class SimThreads {
  private final List<SimThread> threads = new ArrayList<>();
  private @Nullable SimThread running;

  /// Unwinds a thread of a dead process. Application code must not catch it.
  private static final class Dead extends Error {
    Dead() {
      super("the process is dead", null, false, false);
    }
  }

  private static final class SimThread {
    private final SimEnv env;
    private final Semaphore turn = new Semaphore(0);
    private final Semaphore back = new Semaphore(0);
    private BooleanSupplier until = () -> true;
    private @Nullable Throwable escaped;
    private boolean over;

    SimThread(SimEnv env) {
      this.env = env;
    }

    private boolean canResume() {
      return !env.alive() || until.getAsBoolean();
    }
  }

  SimThreads() {}

  /// Starts a thread of `env` that runs `body`, after the next event. A throwable of `body` is
  /// rethrown to the caller of the simulation.
  public void start(SimEnv env, Runnable body) {
    var thread = new SimThread(env);
    threads.add(thread);
    env.loop().post(() -> {}); // otherwise there may be no event
    Thread.ofVirtual()
        .name(env.node())
        .start(() -> {
          thread.turn.acquireUninterruptibly();
          try {
            if (env.alive()) {
              body.run();
            }
          } catch (Dead _) {
            // The process is dead, so the thread ends.
          } catch (PowerCut _) {
            env.kill();
          } catch (Throwable failure) {
            thread.escaped = failure;
          }
          thread.over = true;
          thread.back.release();
        });
  }

  /// Blocks the calling thread for `duration`.
  public void pause(SimEnv env, Duration duration) {
    var over = new boolean[1];
    var _ = env.loop().after(duration, () -> over[0] = true);
    await(env, () -> over[0]);
  }

  /// Blocks the calling thread until `done`. Unwinds it if the process dies before.
  void await(SimEnv env, BooleanSupplier done) {
    var thread = running;
    Check.that(thread != null, "only a simulated thread can wait");
    if (thread == null || done.getAsBoolean()) {
      return;
    }
    thread.until = done;
    thread.back.release();
    thread.turn.acquireUninterruptibly();
    if (!done.getAsBoolean() && !env.alive()) {
      throw new Dead();
    }
  }

  /// Continues all threads that can run, in the order of their creation.
  void resume() {
    if (running != null || threads.isEmpty()) {
      return;
    }
    int next = 0;
    while (next < threads.size()) {
      var thread = threads.get(next);
      if (thread.canResume()) {
        run(thread);
      }
      next += thread.over ? 0 : 1;
    }
  }

  private void run(SimThread thread) {
    running = thread;
    thread.turn.release();
    thread.back.acquireUninterruptibly();
    running = null;
    if (thread.over) {
      threads.remove(thread);
    }
    switch (thread.escaped) {
      case null -> {}
      case RuntimeException failure -> throw failure;
      case Error failure -> throw failure;
      default -> throw new IllegalStateException("a thread failed", thread.escaped);
    }
  }

  /// Whether no thread is left.
  public boolean none() {
    return threads.isEmpty();
  }

  /// Unwinds the threads of dead processes.
  public void bury() {
    while (threads.stream().anyMatch(thread -> !thread.env.alive())) {
      resume();
    }
  }
}

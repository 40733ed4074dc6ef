package io.concordkv.base.wrapper;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Workers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The environment of an object that ends before its node. Its loop is a [Lifetime], so the parts
/// of the object need no code to cancel their timers. It also counts their jobs on workers.
/// Internal API.
public final class ScopedEnv implements ForwardingEnv {
  private final Env env;
  private final Lifetime lifetime;
  private final Workers workers = new CountedWorkers();
  private final List<Runnable> whenIdle = new ArrayList<>();
  private final AtomicInteger jobs = new AtomicInteger();

  public ScopedEnv(Env env) {
    this.env = env;
    lifetime = new Lifetime(env.loop());
  }

  /// Runs `task` as soon as no job is waiting or running, including those that the results of
  /// others start. On the loop.
  public void whenIdle(Runnable task) {
    whenIdle.add(task);
    runIfIdle();
  }

  private void runIfIdle() {
    while (jobs.get() == 0 && !whenIdle.isEmpty()) {
      whenIdle.removeFirst().run();
    }
  }

  @Override
  public Env env() {
    return env;
  }

  @Override
  public Lifetime loop() {
    return lifetime;
  }

  @Override
  public Workers workers() {
    return workers;
  }

  private final class CountedWorkers implements Workers {
    @Override
    public <T> void run(Lane lane, Supplier<T> work, Scheduler home, Consumer<T> then) {
      env.workers().run(lane, work, unscoped(home), counted(then));
    }

    @Override
    public <T> void runSteps(
        Lane lane, Supplier<Optional<T>> step, Scheduler home, Consumer<T> then) {
      env.workers().runSteps(lane, step, unscoped(home), counted(then));
    }

    private Scheduler unscoped(Scheduler home) {
      return home.equals(lifetime) ? env.loop() : home;
    }

    private <T> Consumer<T> counted(Consumer<T> then) {
      jobs.incrementAndGet();
      return result -> {
        then.accept(result);
        jobs.decrementAndGet();
        runIfIdle();
      };
    }
  }
}

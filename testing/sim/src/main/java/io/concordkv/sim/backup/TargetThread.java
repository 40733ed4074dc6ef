package io.concordkv.sim.backup;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Workers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The thread of a member for a slow target. Its work runs in order, and ends with the member.
public final class TargetThread implements Workers {
  private final Env env;
  private final Supplier<Duration> delay;
  private final ArrayDeque<Runnable> queue = new ArrayDeque<>();

  public TargetThread(Env env, Supplier<Duration> delay) {
    this.env = env;
    this.delay = delay;
  }

  @Override
  public <T> void run(Workers.Lane lane, Supplier<T> work, Scheduler home, Consumer<T> then) {
    queue.add(() -> {
      var result = work.get();
      home.post(() -> then.accept(result));
    });
    if (queue.size() == 1) {
      env.loop().after(delay.get(), this::next);
    }
  }

  private void next() {
    queue.remove().run();
    if (!queue.isEmpty()) {
      env.loop().after(delay.get(), this::next);
    }
  }
}

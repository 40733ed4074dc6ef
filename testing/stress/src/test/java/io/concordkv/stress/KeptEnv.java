package io.concordkv.stress;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.env.Clock;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Workers;
import io.concordkv.base.metrics.Measure;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// An environment for engines in a test. One of its threads runs the loop and the background work.
public final class KeptEnv implements Env, Workers {
  public final WatchedFiles files = new WatchedFiles();
  public final KeptLoop loop = new KeptLoop();

  @Override
  public <T> void run(Lane lane, Supplier<T> work, Scheduler home, Consumer<T> then) {
    home.post(() -> then.accept(work.get()));
  }

  @Override
  public Clock clock() {
    throw new UnsupportedOperationException();
  }

  @Override
  public Scheduler loop() {
    return loop;
  }

  @Override
  public Workers workers() {
    return this;
  }

  @Override
  public FileSystem files() {
    return files;
  }

  @Override
  public RandomGenerator random(String name) {
    return new SplittableRandom(1);
  }

  @Override
  public byte[] entropy(int bytes) {
    return new byte[bytes];
  }

  @Override
  public boolean fault(String site) {
    return false;
  }

  @Override
  public MemoryBudget memory() {
    return MemoryBudget.unlimited();
  }

  @Override
  public FileBudget fileBudget() {
    return FileBudget.unlimited();
  }

  @Override
  public int limit(String name, int normal, int small) {
    return normal;
  }

  @Override
  public void reached(String mark) {}

  @Override
  public void measure(Measure measure, String label, long value) {}
}

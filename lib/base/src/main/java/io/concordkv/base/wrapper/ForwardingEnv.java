package io.concordkv.base.wrapper;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.env.Clock;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Workers;
import io.concordkv.base.metrics.Measure;
import java.util.random.RandomGenerator;

/// An environment that replaces some parts of another one. It forwards all other calls.
public interface ForwardingEnv extends Env {
  /// The source of all parts that are not replaced.
  Env env();

  @Override
  default Clock clock() {
    return env().clock();
  }

  @Override
  default Scheduler loop() {
    return env().loop();
  }

  @Override
  default Workers workers() {
    return env().workers();
  }

  @Override
  default FileSystem files() {
    return env().files();
  }

  @Override
  default RandomGenerator random(String name) {
    return env().random(name);
  }

  @Override
  default byte[] entropy(int bytes) {
    return env().entropy(bytes);
  }

  @Override
  default boolean fault(String site) {
    return env().fault(site);
  }

  @Override
  default int limit(String name, int normal, int small) {
    return env().limit(name, normal, small);
  }

  @Override
  default void reached(String mark) {
    env().reached(mark);
  }

  @Override
  default MemoryBudget memory() {
    return env().memory();
  }

  @Override
  default FileBudget fileBudget() {
    return env().fileBudget();
  }

  @Override
  default void measure(Measure measure, String label, long value) {
    env().measure(measure, label, value);
  }
}
